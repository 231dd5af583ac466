# Allows `seedling-ctl run`: every key on a machine's list of signers can then run commands there, as root.
#
# Needs: nothing. The file stays when you remove the app. A site's owner overrules it with /etc/seedling/deny-run.
app: allow-run
user: root
tell_leader: true
diagnose: [ls, -l, /etc/seedling]
render:
  - target: /etc/seedling/allow-run
    template: |
      This file allows seedling-ctl run.
confirm: {command: [test, -e, /etc/seedling/allow-run], every: 1m}
