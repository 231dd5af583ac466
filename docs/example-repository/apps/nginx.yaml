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
      export DEBIAN_FRONTEND=noninteractive
      # A power cut leaves packages unconfigured or half installed (H), although their programs may be there.
      dpkg --configure -a
      install() {
        apt-get install -y --fix-broken --reinstall $(dpkg -l | awk '/^.H/ {print $2}') &&
          apt-get install -y --no-upgrade nginx curl
      }
      install || { apt-get update && install; }
  timeout_ms: 300000
render:
  - target: /etc/nginx/conf.d/site.conf
    template_file: site.conf
check: [nginx, -t]
restart: { unit: nginx, action: reload-or-restart }
confirm:
  command: [sh, -c, 'curl -fsS -m 5 -o /dev/null "http://127.0.0.1:$PARAM_PORT/health"']
  within: 30s
  every: 1m
