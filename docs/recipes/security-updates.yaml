# Debian's unattended-upgrade in each machine's maintenance window, with a reboot only when one is needed. By default it installs
# security updates and point releases, and removes old kernels. A security update that is left out, as of a held package, fails the round.
# Each new value of update-round is one round: set it weekly from cron or CI, with a trial if you like. A new machine does the
# current round in its first window. No undo takes an update back.
#
# Needs: Debian's security archive among apt's sources. It turns Debian's daily upgrade off, and has apt keep edited configuration files.
# On your computer:
#   seedling-ctl set quiet-hours 'Mon-Fri 19:00-06:00'
#   seedling-ctl set update-round "$(date +%F)"
#   seedling-ctl apps deploy security-updates.yaml --on clinics
app: security-updates
user: root
tell_leader: true
window: quiet-hours
params:
  - {name: round, description: any new text begins a round, required: true}
follow: {round: update-round}
packages: [unattended-upgrades]
# The file below is not in place until the first round has passed.
prepare: [systemctl, disable, --now, apt-daily-upgrade.timer]
render:
  - target: /etc/apt/apt.conf.d/99grove-security-updates
    template: |
      APT::Periodic::Unattended-Upgrade "0";
      Unattended-Upgrade::Automatic-Reboot "false";
      Unattended-Upgrade::InstallOnShutdown "false";
      Unattended-Upgrade::Skip-Updates-On-Metered-Connections "false";
      DPkg::Options { "--force-confold"; };
on_change:
  command:
    - sh
    - -ec
    - |
      export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
      rounds=/var/lib/grove-finished-rounds
      # An undo, a repair, a restart and the abort of a trial come at any hour, so no round runs twice.
      case $REASON in undo | drift) exit ;; esac
      if grep -qsxF -e "$PARAM_ROUND" $rounds; then exit; fi
      # 75 asks for another try. A first change, and one that a power cut broke off, also run outside the window.
      test "$WINDOW" != closed || { echo 'the round waits for the window'; exit 75; }
      # One source that fails must not hold up the updates of the others. Without the address of one, the failure is a lock.
      failed=
      if ! fetched=$(apt-get update --error-on=any 2>&1); then
        echo "$fetched"
        failed=$(echo "$fetched" | awk '/^Err:/ && !seen[$2]++ {printf " %s", $2}')
        test -n "$failed" || exit 75
      fi
      name_failed() {
        test -n "$failed" || return 0
        echo "these sources of apt failed:$failed"
        # A source that is gone or has another key needs an operator. One that is unreachable gets another try.
        case $fetched in *'a Release file'* | *'not signed'* | *'signature verification'*) exit 1 ;; *) exit 75 ;; esac
      }
      archives=$(apt-cache policy | awk '/l=Debian-Security/ {print archive} {archive = $2 " " $3}')
      test -n "$archives" || { name_failed; echo "apt's sources lack Debian's security archive"; exit 1; }
      # unattended-upgrade gives up on packages that a power cut has left broken or half installed (H).
      dpkg --force-confold --configure -a && test -z "$(dpkg --audit)" ||
        apt-get -y --fix-broken --no-remove reinstall $(dpkg -l | awk '/^.H/ {print $2}') || exit 75
      # A failure that left all packages whole was a lock or a download.
      unattended-upgrade --verbose || if test -z "$(dpkg --audit)"; then exit 75; else exit 1; fi
      # It also succeeds when it skips a package. apt lists versions from the highest down, and marks the installed one with ***.
      versions=$(apt-cache policy '?installed')
      left_out=$(echo "$versions" | awk -v archives="$archives" '
        /^[^ ]/ {name = $1; sub(/:$/, "", name)}
        $1 == "***" {name = ""}
        name && $NF == "Packages" && index(archives, $2 " " $3) {printf " %s", name; name = ""}')
      # A package has asked for the reboot, or a program still runs a library that was replaced.
      if test -e /run/reboot-required || grep -qsE ' /(usr/)?lib/.*\.so[.0-9]* \(deleted\)$' /proc/[0-9]*/maps; then
        test -z "$WINDOW_END" || test "$(date +%s)" -lt "$WINDOW_END" || { echo 'the reboot waits for the next window'; exit 75; }
        test -n "$left_out$failed" || touch /run/grove-awaits-reboot
        systemd-run --on-active=15 --timer-property=AccuracySec=1 systemctl reboot
      fi
      test -z "$left_out" || echo "security updates were left out:$left_out"
      name_failed
      test -z "$left_out"
      printf '%s\n' "$PARAM_ROUND" >>$rounds
  timeout_ms: 3600000
  proxy: true
# The boot empties /run, so a machine that does not come back never confirms the round.
confirm:
  command: [test, '!', -e, /run/grove-awaits-reboot]
  for: 5s
  within: 10m
  every: 1m
diagnose: [sh, -c, 'uname -r; uptime -s; dpkg --audit; apt list --upgradable; tail -n 40 /var/log/unattended-upgrades/unattended-upgrades.log']
