app: nginx
user: root
tell_leader: true
params:
  - { name: port, required: true, pattern: "[0-9]{2,5}" }
  # Required, and without a default: the app waits for the site's row in sites.csv.
  - { name: town, required: true, pattern: '[^"$\\]+' }
follow: { port: web-port, town: town }
packages: [nginx]
render:
  - target: /etc/nginx/conf.d/site.conf
    template_file: site.conf
check: [nginx, -t]
restart: { unit: nginx, action: reload-or-restart, enable: true }
confirm:
  http: "http://127.0.0.1:{{port}}/health"
  within: 30s
  every: 1m
diagnose: true
