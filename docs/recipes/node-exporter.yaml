# Prometheus's node exporter, in the version that the leader names, with a unit of its own. A version that does not exist,
# does not start or does not answer as that version is undone, without the network. A download that fails is tried again later.
#
# Needs: machines that reach github.com. For a mirror, change `releases` below before you sign: the leader chooses only the version.
# On the leader:
#   seedling-ctl set exporter-version 1.8.2
#   printf 'systemd\nprocesses\n' | seedling-ctl set exporter-collectors - --kind multiline
# On each machine:
#   sudo seedling-ctl apps apply node-exporter.yaml
app: node-exporter
user: root
tell_leader: true
diagnose: [sh, -c, 'journalctl -u node-exporter -n 80; systemctl status -n 0 node-exporter']
params:
  - {name: version, required: true, pattern: '[0-9]+\.[0-9]+\.[0-9]+'}
  - {name: port, default_value: "", description: 9100 when empty, pattern: '[0-9]{4,5}'}
  - {name: collectors, description: further collectors, kind: multiline, default_value: "", pattern: '[a-z0-9_\n]*'}
follow: {version: exporter-version, port: exporter-port, collectors: exporter-collectors}
prepare:
  command:
    - sh
    - -c
    - |
      set -- curl ca-certificates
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
  - target: /etc/systemd/system/node-exporter.service
    mode: 0644
    template: |
      [Unit]
      Description=Prometheus node exporter {{version}}

      [Service]
      ExecStart=/opt/node-exporter/{{version}}/node_exporter{{#port}} --web.listen-address=:{{port}}{{/port}}{{#collectors}} --collector.{{.}}{{/collectors}}
      User=nobody
      NoNewPrivileges=yes
      Restart=on-failure

      [Install]
      WantedBy=multi-user.target
# The download is here because prepare gets no values. Each version has a directory, which appears whole or not at all.
on_change:
  command:
    - sh
    - -ec
    - |
      releases=https://github.com/prometheus/node_exporter/releases/download
      name=node_exporter-$PARAM_VERSION.linux-$(dpkg --print-architecture)
      install -d -m 755 /opt/node-exporter
      cd /opt/node-exporter
      if [ ! -d "$PARAM_VERSION" ]; then
        rm -rf .new
        mkdir .new
        for file in "$name.tar.gz" sha256sums.txt; do
          # 75 asks for another try later. That would not help with a version that does not exist.
          status=$(curl -fsSL --retry 3 --speed-time 120 -w '%{http_code}' -o ".new/$file" "$releases/v$PARAM_VERSION/$file") ||
            if [ "$status" = 404 ]; then exit 1; else exit 75; fi
        done
        (cd .new && grep -F " $name.tar.gz" sha256sums.txt | sha256sum --check --quiet && tar -xzf "$name.tar.gz" --no-same-owner)
        sync -f .new
        mv ".new/$name" "$PARAM_VERSION"
        rm -r .new
      fi
      # Keeps the three versions that were used last, so that an undo finds its own.
      touch "$PARAM_VERSION"
      ls -t | tail -n +4 | xargs -r rm -r
      systemctl enable --quiet node-exporter.service
  timeout_ms: 900000
restart: {unit: node-exporter.service}
on_first_undo:
  - sh
  - -c
  - |
    rm -f /etc/systemd/system/*.wants/node-exporter.service
    systemctl stop node-exporter.service || ! systemctl is-active --quiet node-exporter.service
confirm:
  command:
    - sh
    - -c
    - curl -fsS -m 10 "http://127.0.0.1:${PARAM_PORT:-9100}/metrics" | grep "^node_exporter_build_info.*[{,]version=\"$PARAM_VERSION\""
  for: 3s
  within: 20s
  every: 1m
