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
    - hash nginx curl || (export DEBIAN_FRONTEND=noninteractive; dpkg --configure -a; apt-get update && apt-get install -y nginx curl)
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
