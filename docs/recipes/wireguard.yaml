# A WireGuard tunnel from each machine to a list of peers. A change after which the server does not answer through the tunnel, or
# the node cannot open a new connection to its grove, is undone within a minute.
# A peer has a public-key and networks, and an endpoint unless it dials this machine. Such a machine needs vpn-port.
#
# Needs: peers that know each machine's public key, and a node that is linked with another member
# On your computer:
#   echo "vpn-peers: [{public-key: '$(cat server.pub)', endpoint: '192.0.2.1:51820', networks: [10.77.0.0/24]}]" | seedling-ctl apply -
#   seedling-ctl set vpn-server-address 10.77.0.1
#   seedling-ctl set vpn-address 10.77.0.3/32 --on clinic-3
#   seedling-ctl set vpn-key --kind password --file ~/clinic-3.key --on clinic-3
#   seedling-ctl apps deploy wireguard.yaml --on clinics
app: wireguard
user: root
tell_leader: true
diagnose: [sh, -c, 'journalctl -u wg-quick@grove0 -n 40; wg show grove0; ip route']
params:
  - {name: peers, description: a record for each peer, kind: multiline, required: true, pattern: '\{.*\}(\n\{.*\})*\n?'}
  - {name: port, description: on which this machine listens, default_value: "", pattern: '[0-9]{1,5}'}
  - {name: server-address, description: address of the peer that the health check pings, required: true, pattern: '[0-9a-f.:]+'}
  - {name: address, description: address of this machine in the tunnel, required: true, pattern: '[0-9a-f.:]+/[0-9]+'}
  - {name: key, description: private key of this machine, kind: password, required: true, pattern: '[A-Za-z0-9+/]{43}=\n?'}
follow:
  peers: vpn-peers
  port: vpn-port
  server-address: vpn-server-address
  address: vpn-address
  key: vpn-key
packages: [wireguard-tools, iputils-ping]
render:
  - target: /etc/wireguard/grove0.conf
    mode: "0600"
    template: |
      [Interface]
      Address = {{address}}
      {{#port}}
      ListenPort = {{port}}
      {{/port}}
      PrivateKey = {{{key}}}
      {{#peers}}

      [Peer]
      PublicKey = {{.public-key}}
      AllowedIPs = {{#.networks}}{{.}}{{^-last}}, {{/-last}}{{/.networks}}
      {{#.endpoint}}
      Endpoint = {{.endpoint}}
      PersistentKeepalive = 25
      {{/.endpoint}}
      {{/peers}}
restart: {unit: wg-quick@grove0.service, enable: true}
# Without its file wg-quick cannot take the tunnel down, and the routes would stay.
on_first_undo:
  - sh
  - -ec
  - |
    test ! -e /etc/wireguard/grove0.conf || exec systemctl try-restart wg-quick@grove0.service
    if ip link show grove0; then ip link delete grove0; fi
confirm:
  command:
    - sh
    - -ec
    - |
      # A tunnel whose routes cover an endpoint can answer a ping while that peer sends, and later stop for good.
      mark=$(wg show grove0 fwmark | sed s/off/0/)
      for endpoint in $(wg show grove0 endpoints | sed -En 's/.*\t\[?([0-9a-f.:]+)\]?:[0-9]+$/\1/p'); do
        if ip route get "$endpoint" mark "$mark" | grep -q ' dev grove0 '; then
          echo "the networks of a peer route the endpoint $endpoint into the tunnel" >&2
          exit 1
        fi
      done
      ping -c 1 -W 3 -I grove0 "$PARAM_SERVER_ADDRESS"
  link: true
  for: 5s
  within: 1m
  every: 1m
