# HTTPS on port 443 for a machine's apps of web-service and web-site, each by the host names in its param APP-names.
# A new certificate is refused if it has ended, does not fit its key, or lacks one of https-names. A renewal restarts no app.
#
# Needs: one certificate with the names of all those apps. List the names in https-names too, and port 80 redirects them.
# A params file changes the certificate and its key in one version. Set the key on its site or group, so that no other member reads it:
#   members:
#     site-1:
#       set:
#         https-names: [shop.site-1.example.org, wiki.site-1.example.org]
#         https-certificate: {kind: multiline, file: ~/site-1.crt}
#         https-key: {kind: password, file: ~/site-1.key}
# nginx's workers hold the key, and run as www-data like PHP. Beside PHP, set kernel.yama.ptrace_scope to 1, so that it cannot read their memory.
app: https
user: root
packages: [nginx, openssl]
params:
  - {name: names, kind: multiline, required: true, pattern: '((\*\.)?[A-Za-z0-9][A-Za-z0-9.-]*(\n+|$))+'}
  - {name: certificate, kind: multiline, required: true}   # followed by its chain
  - {name: key, kind: multiline, required: true, secret: true}
follow: {names: https-names, certificate: https-certificate, key: https-key}
render:
  # In one file, the certificate and its key change in one step.
  - target: /etc/nginx/grove-https.pem
    mode: "0600"
    template: "{{{certificate}}}\n{{{key}}}\n"
    check:
      - bash
      - -fc
      - |
        refuse() { echo "$1"; exit "${2-1}"; }
        certificate() { openssl x509 -in "$0" -noout "$@" 2>/dev/null; }
        [[ $PARAM_CERTIFICATE != *'PRIVATE KEY'* ]] || refuse 'https-certificate contains a key, which every member can read there: replace that key'
        certificate || refuse 'https-certificate is no certificate in PEM format'
        public=$(openssl pkey -in "$0" -passin pass: -pubout 2>/dev/null) || refuse 'https-key is no key in PEM format, or has a passphrase'
        [[ $public == "$(certificate -pubkey)" ]] || refuse 'the key does not fit the certificate: set both in one params file'
        for name in $PARAM_NAMES; do
          [[ $(certificate -checkhost "$name") == *' does match '* ]] || refuse "the certificate lacks the name $name"
        done
        # A certificate that has ended in place must not block a repair or an undo.
        if [[ $REASON == undo ]] || certificate -fingerprint -sha256 | cmp -s - "/srv/.$APP/loaded"; then exit 0; fi
        from=$(certificate -startdate | cut -d= -f2) to=$(certificate -enddate | cut -d= -f2)
        now="this machine's time is $(LC_ALL=C date -u '+%b %e %T %Y GMT')"
        # 75 asks for a later try, because the clock may be wrong.
        (($(date -d "$from" +%s) <= EPOCHSECONDS)) || refuse "the certificate is not valid before $from, and $now" 75
        (($(date -d "$to" +%s) > EPOCHSECONDS)) || refuse "the certificate ended on $to, and $now" 75
      - "{{file}}"
  # nginx reads this file last, so another site on port 80 stays that port's default.
  - target: /etc/nginx/sites-enabled/zz-grove-https
    template: |
      # For long names. Delete this line if your nginx.conf has it.
      server_names_hash_bucket_size 512;
      # Answers the names that no app has.
      server {
        listen 80;
        listen 443 ssl default_server;
        server_name grove-https.invalid;
        ssl_certificate /etc/nginx/grove-https.pem;
        ssl_certificate_key /etc/nginx/grove-https.pem;
        ssl_protocols TLSv1.2 TLSv1.3;
        large_client_header_buffers 4 32k;
        return 404;
      }
      server {
        listen 80;
        server_name{{#names}} {{. | nginx}}{{/names}};
        return 308 https://$host$request_uri;
      }
  # Each app with host names includes this file.
  - target: /etc/nginx/grove-https.conf
    template: |
      listen 443 ssl;
      ssl_certificate /etc/nginx/grove-https.pem;
      ssl_certificate_key /etc/nginx/grove-https.pem;
      # An app whose plain port is 80 gets its names in place of the server that redirects them.
      set $port_and_host $server_port:$host;
      {{#names}}
      if ($port_and_host ~* "^80:\Q{{.}}\E$") { return 308 https://$host$request_uri; }
      {{/names}}
  - target: /usr/local/sbin/grove-https
    mode: "0755"
    template: |
      #!/bin/bash
      # Grove runs this as root for the recipe https.
      set -euo pipefail
      state=/srv/.${APP:?only Grove runs this script}
      pem=/etc/nginx/grove-https.pem

      load() {
        install -d -m 700 "$state"
        # "remove" runs when Grove has already deleted this file.
        install -m 700 "$0" "$state/switch"
        lock_nginx
        reload_nginx
        systemctl start nginx
        fingerprint <"$pem" >"$state/loaded"
      }

      # Asks for the certificate alone, because an app that is down must not undo a renewal.
      probe() {
        local served
        served=$(timeout 10 openssl s_client -connect 127.0.0.1:443 </dev/null 2>&1 | fingerprint 2>&1) || true
        [[ $served == "$(fingerprint <"$pem")" ]] || { echo 'port 443 does not answer with https-certificate'; exit 1; }
      }

      remove() {
        lock_nginx
        reload_nginx
        # An app that was unset and is deployed again has a first undo too, while its earlier certificate still serves.
        [[ $OPERATION == on_first_undo && -e $pem ]] || rm -r "$state"
      }

      fingerprint() {
        openssl x509 -noout -fingerprint -sha256
      }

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

      case $1 in
        load) load ;;
        probe) probe ;;
        remove) remove ;;
      esac
check: [nginx, -qt]
on_change: {command: [/usr/local/sbin/grove-https, load], timeout_ms: 300000}
on_first_undo: [sh, -c, 'test ! -e "/srv/.$APP/switch" || bash "/srv/.$APP/switch" remove']
confirm: {command: [/usr/local/sbin/grove-https, probe], within: 30s, every: 1m}
tell_leader: true
diagnose: [sh, -c, 'date -u; openssl x509 -in /etc/nginx/grove-https.pem -noout -dates -ext subjectAltName; tail -n 40 /var/log/nginx/error.log']
