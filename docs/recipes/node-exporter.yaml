# Prometheus's node exporter, with a unit of its own. The program travels through the grove. One that does not start or does not
# answer is undone, without the network.
#
# Needs: the program from the exporter's release for each of your architectures, beside this file under the names below.
# For a new version, replace the programs and sign again.
# On your computer:
#   printf 'systemd\nprocesses\n' | seedling-ctl set exporter-collectors - --kind multiline
#   seedling-ctl apps deploy node-exporter.yaml --on clinics
app: node-exporter
user: root
tell_leader: true
diagnose: true
params:
  - {name: port, default_value: "9100", pattern: '[0-9]{4,5}'}
  - {name: collectors, description: further collectors, kind: multiline, default_value: "", pattern: '[a-z0-9_\n]*'}
follow: {port: exporter-port, collectors: exporter-collectors}
render:
  - source: {amd64: amd64/node_exporter, arm64: arm64/node_exporter}
    target: /usr/local/bin/node_exporter
    mode: "0755"
  - target: /etc/systemd/system/node-exporter.service
    mode: "0644"
    template: |
      [Unit]
      Description=Prometheus node exporter

      [Service]
      ExecStart=/usr/local/bin/node_exporter --web.listen-address=:{{port}}{{#collectors}} --collector.{{.}}{{/collectors}}
      User=nobody
      NoNewPrivileges=yes
      Restart=on-failure

      [Install]
      WantedBy=multi-user.target
restart: {unit: node-exporter.service, enable: true}
confirm: {http: "http://127.0.0.1:{{port}}/metrics", for: 3s, within: 20s, every: 1m}
