# The time server of every machine. A server that does not answer within two minutes is undone.
# Debian allows one time daemon, so chrony replaces the package systemd-timesyncd.
#
# On your computer:
#   seedling-ctl set ntp-server 192.0.2.1
#   seedling-ctl apps deploy chrony.yaml --on clinics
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
packages: [chrony, systemd-timesyncd-]
render:
  - target: /etc/chrony/sources.d/grove.sources
    template: |
      server {{server}} iburst
  # Debian leaves a crashed chrony down.
  - target: /etc/systemd/system/chrony.service.d/grove-chrony.conf
    make_directory: true
    template: "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=on-failure\nRestartSec=2\n"
on_change: [chronyc, reload, sources]
confirm:
  # The third column is the source's name, and the sixth counts its answers.
  command:
    - sh
    - -c
    - chronyc -N -c sources | awk -F, '$3 == ENVIRON["PARAM_SERVER"] && $6 != 0 {found = 1} END {exit !found}'
  within: 2m
  every: 1m
