# Accounts that log in with the SSH keys that the leader lists. They get no privileges, and an account that this app did not make is
# refused, so a stolen leader gets a shell and not root. For root's keys use ssh-keys.yaml.
# A user who leaves the list can log in no more. The account, its files and its open sessions stay.
#
# On the leader:
#   echo "users: [{name: ana, keys: ['$(cat ana.pub)']}]" | seedling-ctl apply -
# On each machine:
#   sudo seedling-ctl apps apply users.yaml
app: users
user: root
tell_leader: true
diagnose: [sh, -c, 'journalctl -u ssh -n 80; systemctl status -n 0 ssh']
params:
  - name: users
    description: a record for each user, with a name and a list of keys
    kind: multiline
    required: true
    pattern: '(\{.*\}(\n\{.*\})*\n?)?'
follow: {users: users}
prepare:
  command:
    - sh
    - -c
    - |
      set -- openssh-server
      export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
      test "$(dpkg -l "$@" 2>&1 | grep -c '^.i ')" = $# && test -z "$(dpkg --audit)" && exit
      # apt's own time-out covers only one of the locks that unattended-upgrades takes.
      when_unlocked() {
        while said=$("$@" 2>&1); code=$?; echo "$said" | grep -E '^E: Could not get lock|^dpkg: .* locked by'; do sleep 5; done
        echo "$said"; return $code
      }
      apt_install() { when_unlocked apt-get install -y --no-remove -o DPkg::Lock::Timeout=300 "$@"; }
      # A power cut leaves packages unconfigured or half installed (H), although their programs may be there.
      when_unlocked dpkg --configure -a
      install() { apt_install --fix-broken --reinstall $(dpkg -l | awk '/^.H/ {print $2}') && apt_install --no-upgrade "$@"; }
      install "$@" || { when_unlocked apt-get update; install "$@"; }
  timeout_ms: 900000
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
