# A directory of static files, served by nginx on port 8088 or on that of the param static-port. The files travel through the grove.
# A change after which the first page is not served is undone, without the network.
#
# Needs: the directory site/ beside this file, with an index.html. Sign again after each change in it.
app: static-files
user: root
tell_leader: true
diagnose: [sh, -c, 'tail -n 40 /var/log/nginx/error.log; systemctl status nginx; df -x squashfs -x iso9660 | sed -nE "s/.* (9.|100)% (.*)/the disk of \2 is \1% full/p"']
params:
  - {name: port, default_value: "8088", pattern: '[0-9]{2,5}'}
follow: {port: static-port}
packages: [nginx, curl]
render:
  - {source: site/, target: /var/www/static-files/}
  - target: /etc/nginx/conf.d/static-files.conf
    template: |
      server {
        listen {{port | nginx}};
        root /var/www/static-files;
      }
  # Debian leaves a crashed nginx down.
  - target: /etc/systemd/system/nginx.service.d/grove-static-files.conf
    make_directory: true
    template: "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=on-failure\nRestartSec=2\n"
check: [nginx, -t]
restart: {unit: nginx, action: reload-or-restart, enable: true}
confirm:
  # The page is compared, because another server on this port would answer too.
  command: [sh, -c, 'curl -fsS -m 5 "http://127.0.0.1:$PARAM_PORT/" | cmp - /var/www/static-files/index.html']
  within: 20s
  every: 1m
