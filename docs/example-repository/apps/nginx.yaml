app: nginx
user: root
tell_leader: true
params:
  - { name: port, required: true, pattern: "[0-9]{2,5}" }
follow: { port: web-port }
prepare:
  command:
    - sh
    - -c
    - |
      set -- nginx curl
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
  - target: /etc/nginx/conf.d/site.conf
    template_file: site.conf
check: [nginx, -t]
restart: { unit: nginx, action: reload-or-restart }
confirm:
  command: [sh, -c, 'curl -fsS -m 5 -o /dev/null "http://127.0.0.1:$PARAM_PORT/health"']
  within: 30s
  every: 1m
