# Debian's security updates in each machine's maintenance window, with a reboot only when one is needed.
# Each new value of update-round is one round: set it weekly from cron or CI, with a trial if you like. An app's first change
# waits for no window, so the first value installs nothing. No undo takes an update back.
#
# Needs: Debian's security archive among apt's sources. It turns the upgrades of unattended-upgrades off.
# On the leader:
#   seedling-ctl set quiet-hours 'Mon-Fri 19:00-06:00'
#   seedling-ctl set update-round "$(date +%F)"
# On each machine:
#   sudo seedling-ctl apps apply security-updates.yaml
app: security-updates
user: root
tell_leader: true
window: quiet-hours
params:
  - {name: round, description: any new text begins a round, required: true}
follow: {round: update-round}
render:
  - target: /etc/apt/apt.conf.d/99grove-security-updates
    template: |
      APT::Periodic::Unattended-Upgrade "0";
  - target: /etc/kernel/postinst.d/grove-reboot-required
    mode: "0755"
    template: |
      #!/bin/sh
      touch /run/reboot-required
on_change:
  command:
    - sh
    - -ec
    - |
      export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
      rounds=/var/lib/grove-update-rounds
      test -s $rounds || printf '%s\n' "$PARAM_ROUND" >$rounds
      # An undo, a repair, a restart and the abort of a trial come at any hour, so no round runs twice.
      case $REASON in undo | drift) exit ;; esac
      if grep -qxF -e "$PARAM_ROUND" $rounds; then exit; fi
      # 75 asks for another try within the window: apt may be locked, or the line may be down.
      dpkg --force-confold --configure -a && apt-get update --error-on=any || exit 75
      apt-cache policy | grep -q l=Debian-Security || { echo "apt's sources lack Debian's security archive"; exit 1; }
      upgrade() { apt-get install -y --only-upgrade --no-remove -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@"; }
      upgrade --fix-broken --reinstall $(dpkg -l | awk '/^.H/ {print $2}') || exit 75
      plan=$(apt-get --simulate --with-new-pkgs upgrade)
      set -- $(echo "$plan" | awk '/^Inst [^ ]+ \[.*Debian-Security/ {print $2}')
      upgrade --download-only "$@" || exit 75
      upgrade "$@"
      # A package has asked for the reboot, or a program still runs a library that was replaced.
      if test -e /run/reboot-required || grep -qsE ' /(usr/)?lib/.*\.so[.0-9]* \(deleted\)$' /proc/[0-9]*/maps; then
        touch /run/grove-awaits-reboot
        systemd-run --on-active=15 --timer-property=AccuracySec=1 systemctl reboot
      fi
      printf '%s\n' "$PARAM_ROUND" >>$rounds
  timeout_ms: 3600000
# The boot empties /run, so a machine that does not come back never confirms the round.
confirm:
  command: [test, '!', -e, /run/grove-awaits-reboot]
  for: 5s
  within: 10m
  every: 1m
diagnose: [sh, -c, 'uname -r; uptime -s; dpkg --audit; apt list --upgradable; tail -n 40 /var/log/apt/history.log']
