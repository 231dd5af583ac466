# Variables of a systemd service. A change after which the service does not stay up for ten seconds is undone.
#
# Needs: a unit, here reporter.service, with the line EnvironmentFile=/etc/default/reporter
# On your computer:
#   seedling-ctl set report-address --kind email ops@example.org
#   seedling-ctl set report-token --kind password --for-all --file ~/token.txt
#   seedling-ctl apps deploy environment-file.yaml --on clinics
app: reporter
user: root
tell_leader: true
diagnose: true
params:
  - {name: report-to, kind: email, required: true}
  - {name: api-token, kind: password}
follow:
  report-to: report-address
  api-token: report-token
render:
  - target: /etc/default/reporter
    mode: "0600"
    template: |
      REPORT_TO={{report-to | env}}
      {{#api-token}}
      API_TOKEN={{api-token | env}}
      {{/api-token}}
# systemd refuses to start a unit that has just failed five times, and so it would refuse the undo.
on_change: [sh, -c, 'systemctl reset-failed reporter.service 2>/dev/null || true']
restart: {unit: reporter.service}
# Without an earlier file the unit cannot start.
on_first_undo:
  - sh
  - -c
  - |
    systemctl reset-failed reporter.service 2>/dev/null
    if test -e /etc/default/reporter; then systemctl restart reporter.service; else systemctl stop reporter.service; fi
confirm:
  command: [systemctl, is-active, reporter.service]
  for: 10s
  within: 30s
  every: 1m
