# A fixed IPv4 address for each machine. A change after which the gateway does not answer, or the node cannot open a new
# connection to its grove, is undone within two minutes.
#
# Needs: an interface that systemd-networkd configures already, because the undo of the first address goes back to that
# configuration, and a node that listens on [::] or 0.0.0.0 and is linked with another member
# On your computer:
#   seedling-ctl set lan-interface eth0
#   seedling-ctl set lan-dns 192.0.2.1
#   seedling-ctl set lan-gateway 192.0.2.1 --on clinic-3
#   seedling-ctl set lan-address 192.0.2.33/24 --on clinic-3
#   seedling-ctl apps deploy static-address.yaml --on clinics
app: static-address
user: root
tell_leader: true
diagnose: [sh, -c, 'journalctl -u systemd-networkd -n 40; ip -brief address; ip route']
params:
  - {name: interface, required: true, pattern: '[a-z][A-Za-z0-9._-]*'}
  - {name: address, description: with the length of its prefix, required: true, pattern: '[0-9.]+/[0-9]+'}
  - {name: gateway, required: true, pattern: '[0-9.]+'}
  - {name: dns, description: 'name servers, separated by spaces', required: true, pattern: '[0-9a-f.: ]+'}
follow:
  interface: lan-interface
  address: lan-address
  gateway: lan-gateway
  dns: lan-dns
packages: [iputils-ping]
render:
  # Of the files that match an interface, the first by name counts.
  - target: /etc/systemd/network/05-grove.network
    group: systemd-network
    mode: "0640"
    template: |
      [Match]
      Name={{interface}}

      [Network]
      Address={{address}}
      Gateway={{gateway}}
      DNS={{dns}}
check:
  - sh
  - -c
  - |
    test "$REASON" = undo || networkctl status -n 0 "$PARAM_INTERFACE" | grep -q 'Network File: /' ||
      { echo "systemd-networkd does not configure $PARAM_INTERFACE"; exit 1; }
# A reload passes over an interface whose configuration has failed, and so it would pass over the undo.
on_change:
  - sh
  - -ec
  - |
    networkctl reload
    networkctl --no-legend list | awk '$5 == "failed" {print $2}' | xargs -r networkctl reconfigure
confirm:
  # systemd-networkd passes over a line that it cannot read, so the address is looked for.
  command:
    - sh
    - -c
    - ip -o address show dev "$PARAM_INTERFACE" | grep -F " $PARAM_ADDRESS " && ping -c 1 -W 3 "$PARAM_GATEWAY"
  link: true
  for: 10s
  within: 2m
  every: 1m
