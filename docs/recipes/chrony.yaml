# The time server of every machine. A server that does not answer within two minutes is undone.
# Debian allows one time daemon, so chrony replaces the package systemd-timesyncd.
#
# On the leader:
#   seedling-ctl set ntp-server 192.0.2.1
# On each machine:
#   sudo seedling-ctl apps apply chrony.yaml
app: chrony
user: root
tell_leader: true
diagnose: [sh, -c, 'journalctl -u chrony -n 40; chronyc -n sources; chronyc -n tracking']
params:
  - name: server
    description: address or name of the time server
    required: true
    pattern: '[A-Za-z0-9][A-Za-z0-9.:-]*'
follow: {server: ntp-server}
prepare:
  command:
    - sh
    - -c
    - |
      set -- chrony
      export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
      test "$(dpkg -l "$@" 2>&1 | grep -c '^.i ')" = $# && test -z "$(dpkg --audit)" && exit
      # apt's own time-out covers only one of the locks that unattended-upgrades takes.
      when_unlocked() {
        while said=$("$@" 2>&1); code=$?; echo "$said" | grep -E '^E: Could not get lock|^dpkg: .* locked by'; do sleep 5; done
        echo "$said"; return $code
      }
      apt_install() { when_unlocked apt-get install -y --no-remove -o DPkg::Lock::Timeout=300 "$@"; }
      # Only once chrony is downloaded, so that a site without its mirror keeps a time daemon.
      remove_timesyncd() {
        dpkg -l systemd-timesyncd 2>&1 | grep -q '^.i ' || return 0
        (cd /var/cache/apt/archives && apt-get download chrony) && when_unlocked dpkg --remove systemd-timesyncd
      }
      # A power cut leaves packages unconfigured or half installed (H), although their programs may be there.
      when_unlocked dpkg --configure -a
      install() { apt_install --fix-broken --reinstall $(dpkg -l | awk '/^.H/ {print $2}') && remove_timesyncd && apt_install --no-upgrade "$@"; }
      install "$@" || { when_unlocked apt-get update; install "$@"; }
  timeout_ms: 900000
render:
  - target: /etc/chrony/sources.d/grove.sources
    template: |
      server {{server}} iburst
on_change: [chronyc, reload, sources]
confirm:
  # The third column is the source's name, and the sixth counts its answers.
  command:
    - sh
    - -c
    - chronyc -N -c sources | awk -F, '$3 == ENVIRON["PARAM_SERVER"] && $6 != 0 {found = 1} END {exit !found}'
  within: 2m
  every: 1m
