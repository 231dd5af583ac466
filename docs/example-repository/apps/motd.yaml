app: motd
user: root
tell_leader: true
params:
  - { name: greeting, required: true, pattern: "[A-Za-z ,.!]+" }
follow: { greeting: greeting }
render:
  - target: /etc/motd
    template: |
      {{greeting}}
confirm: false
