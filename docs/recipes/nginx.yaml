# A site behind nginx, with its certificate. What `nginx -t` refuses is not put in force, nor is a certificate that has ended or is
# for another name. A change after which the site does not answer with that certificate is undone.
# For apps of web-service and web-site, take the recipe https instead.
#
# On your computer:
#   seedling-ctl set site-name clinic.example.org
#   seedling-ctl set site-upstream 127.0.0.1:8080
#   seedling-ctl set site-certificate --kind multiline --file site.crt
#   seedling-ctl set site-key --kind password --on clinic-3 --file ~/site.key
#   seedling-ctl apps deploy nginx.yaml --on clinics
app: nginx
user: root
tell_leader: true
diagnose: [sh, -c, 'tail -n 40 /var/log/nginx/error.log; systemctl status nginx; df -x squashfs -x iso9660 | sed -nE "s/.* (9.|100)% (.*)/the disk of \2 is \1% full/p"']
params:
  - name: name
    description: the site's name in DNS
    required: true
    pattern: '[A-Za-z0-9][A-Za-z0-9.-]*'
  - name: upstream
    description: address and port to which requests go
    required: true
    pattern: '[A-Za-z0-9.\[\]:-]+:[0-9]+'
  - {name: certificate, kind: multiline, required: true}
  - {name: key, kind: multiline, required: true, secret: true}
follow:
  name: site-name
  upstream: site-upstream
  certificate: site-certificate
  key: site-key
packages: [nginx, curl, openssl]
render:
  - target: /etc/nginx/site.crt
    template: "{{{certificate}}}\n"
    # The certificate is its own authority here, so only its name and dates count.
    check: [sh, -c, 'openssl verify -partial_chain -trusted "$0" -verify_hostname "$PARAM_NAME" "$0"', "{{file}}"]
  - target: /etc/nginx/site.key
    mode: "0600"
    template: "{{{key}}}\n"
  - target: /etc/nginx/conf.d/site.conf
    template: |
      upstream site {
        server {{upstream | nginx}};
      }
      server {
        listen 443 ssl;
        server_name {{name | nginx}};
        ssl_certificate /etc/nginx/site.crt;
        ssl_certificate_key /etc/nginx/site.key;
        location / {
          proxy_set_header Host $host;
          proxy_pass http://site;
        }
      }
  # Debian leaves a crashed nginx down.
  - target: /etc/systemd/system/nginx.service.d/grove-nginx.conf
    make_directory: true
    template: "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=on-failure\nRestartSec=2\n"
check: [nginx, -t]
on_change:
  - bash
  - -ec
  - |
    # nginx ignores a reload that it cannot carry out, and systemctl still succeeds. Only a new worker proves the reload.
    reload_nginx() {
      local log=/var/log/nginx/error.log master workers logged reasons
      master=$(systemctl show -P MainPID nginx)
      ((master > 0)) || return 0
      workers=$(children_of "$master")
      logged=$(stat -c %s "$log") || logged=0
      systemctl reload nginx || return
      for _ in {1..30}; do
        sleep 1
        if grep -qvxF "$workers" <(children_of "$master"); then return 0; fi
        reasons=$(tail -c "+$((logged + 1))" "$log" | sed -n "s/^[0-9/: ]*\[emerg\] $master#[0-9]*: //p" | uniq)
        # nginx tries a taken address five times.
        [[ -z $reasons || ${reasons##*$'\n'} == 'bind() to '* ]] || break
      done
      echo "nginx ignored the reload: ${reasons:-see $log}"
      return 1
    }

    children_of() {
      grep -lsx "PPid:.$1" /proc/[0-9]*/status || true   # a process may end meanwhile
    }

    # Apps take turns, or one would test another's file, or take another's reload for its own.
    lock_nginx() {
      (umask 077 && touch /run/grove-nginx.lock)
      exec 9</run/grove-nginx.lock
      flock 9
    }

    lock_nginx
    reload_nginx
restart: {unit: nginx, action: reload-or-restart, enable: true}
confirm:
  # Name another path when / needs a login.
  command:
    - sh
    - -c
    - curl -fsS -m 5 -o /dev/null --cacert /etc/nginx/site.crt --resolve "$PARAM_NAME:443:127.0.0.1" "https://$PARAM_NAME/"
  for: 5s
  within: 30s
  every: 1m
