# The keys whose signed apps the machines run. It replaces a lost or stolen key. Sign it with the key from the safe.
# Each machine checks the list before it takes it: see operating/keys.md in the manual.
#
# Needs: your public keys below, and a higher serial number with each change. To keep the list in its own file beside this one, write
# `template_file: app-signers` in place of the template.
app: signers
user: root
tell_leader: true
diagnose: [cat, /etc/seedling/app-signers]
render:
  - target: /etc/seedling/app-signers
    mode: "0644"
    template: |
      # serial 1
      safe ssh-ed25519 KEY_FROM_THE_SAFE
      daily ssh-ed25519 KEY_FOR_DAILY_USE
# An undo would trust a removed key again.
confirm: false
