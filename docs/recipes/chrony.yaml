# The time server of every machine. A server that does not answer within two minutes is undone.
#
# On the leader:
#   seedling-ctl set ntp-server 192.0.2.1
# On each machine:
#   sudo seedling-ctl apps apply chrony.yaml
app: chrony
user: root
tell_leader: true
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
      export DEBIAN_FRONTEND=noninteractive
      # A power cut leaves packages unconfigured or half installed (H), although their programs may be there.
      dpkg --configure -a
      install() {
        apt-get install -y --fix-broken --reinstall $(dpkg -l | awk '/^.H/ {print $2}') &&
          apt-get install -y --no-upgrade chrony
      }
      install || { apt-get update && install; }
  timeout_ms: 300000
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
