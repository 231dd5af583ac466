# Accounts that log in with the SSH keys that the leader lists. They get no privileges, and an account that this app did not make is
# refused, so a stolen leader gets a shell and not root. For root's keys use ssh-keys.yaml.
# A user who leaves the list can log in no more, and that user's sessions and other processes end. The account and its files stay.
#
# On your computer:
#   echo "users: [{name: ana, keys: ['$(cat ana.pub)']}]" | seedling-ctl apply -
#   seedling-ctl apps deploy users.yaml --on clinics
app: users
user: root
tell_leader: true
diagnose: true
params:
  - name: users
    description: a record for each user, with a name and a list of keys
    kind: multiline
    required: true
    pattern: '(\{.*\}(\n\{.*\})*\n?)?'
follow: {users: users}
packages: [openssh-server, procps]
render:
  - target: /etc/ssh/grove-users
    mode: 0644
    template: |
      {{#users}}
      {{! A record that has no field of this name is refused. For a user without keys, write an empty list. }}
      {{^.keys}}{{.keys}}{{/.keys}}{{#.keys}}{{.name}} {{.}}
      {{/.keys}}{{/users}}
    check:
      - sh
      - -c
      - |
        refuse() { echo "$name $1" >&2; exit 1; }
        grep . "$0" | while read -r name key; do
          echo "$name" | grep -Eqx '[a-z][a-z0-9_-]{0,31}' || refuse 'is no name of a user'
          ! id "$name" >/dev/null 2>&1 || id -nG "$name" | tr ' ' '\n' | grep -qx grove-users || refuse 'is an account that this app did not make'
          echo "$key" | grep -E '^(ssh|ecdsa|sk)-' | ssh-keygen -l -f - >/dev/null || refuse 'has a damaged key'
        done
      - "{{file}}"
  # Also those without keys.
  - target: /etc/ssh/grove-users.listed
    template: |
      {{#users}}
      {{.name}}
      {{/users}}
  - target: /etc/ssh/sshd_config.d/grove-users.conf
    template: |
      Match Group grove-users
        AuthorizedKeysFile none
        AuthorizedKeysCommand /bin/sed -n "s/^%u //p" /etc/ssh/grove-users
        AuthorizedKeysCommandUser nobody
check: [sh, -c, 'mkdir -p /run/sshd && sshd -t']
on_change:
  - sh
  - -ec
  - |
    test -e /etc/ssh/grove-users || exit 0
    groupadd --force grove-users
    for name in $(cut -d ' ' -f 1 /etc/ssh/grove-users | sort -u); do
      id "$name" >/dev/null 2>&1 || useradd --create-home --shell /bin/bash --groups grove-users --password '*' "$name"
    done
    test -e /etc/ssh/grove-users.listed || exit 0
    for name in $(getent group grove-users | cut -d : -f 4 | tr , ' '); do
      grep -qxF "$name" /etc/ssh/grove-users.listed && continue
      # pkill exits with 1 if the user runs nothing.
      test "$(id -u "$name")" = 0 || pkill -KILL -U "$name" || test $? = 1
    done
restart: {unit: ssh, action: reload-or-restart}
confirm:
  # sshd must not hang. Any answer counts, also a refusal: since Debian 13, sshd locks out an address that keeps failing to log in.
  command:
    - sh
    - -c
    - |
      systemctl is-active ssh.service || exit
      for address in $(sshd -T | sed -n 's/[][]//g; s/^listenaddress //p'); do
        timeout 10 bash -c 'read -r <"/dev/tcp/${0%:*}/${0##*:}"' "$address" && break
        test $? != 124 || { echo "sshd does not answer at $address"; exit 1; }
      done
  for: 2s
  within: 30s
  every: 1m
