# The machine's whole firewall: SSH from the administrators' networks, and Grove within the grove's. A change after which the
# node cannot open a new connection to its grove is undone within a minute.
#
# Needs: a node that is linked with another member, and a rule below for every other service
# On your computer:
#   seedling-ctl set admin-net 192.0.2.0/24
#   seedling-ctl set grove-net 192.0.2.0/24
#   seedling-ctl apps deploy nftables.yaml --on clinics
app: firewall
user: root
tell_leader: true
diagnose: [sh, -c, 'nft list ruleset; ip -brief address']
params:
  - {name: admin-net, description: 'IPv4 networks, separated by commas', required: true, pattern: '[0-9./, ]+'}
  - {name: grove-net, description: 'IPv4 networks, separated by commas', required: true, pattern: '[0-9./, ]+'}
follow:
  admin-net: admin-net
  grove-net: grove-net
packages: [nftables]
render:
  - target: /etc/nftables.conf
    check: [nft, -c, -f, "{{file}}"]
    template: |
      flush ruleset
      table inet filter {
        chain input {
          type filter hook input priority filter; policy drop;
          ct state established,related accept
          iif lo accept
          meta l4proto { icmp, icmpv6 } accept
          udp dport { 68, 546 } accept comment "DHCP"
          ip saddr { {{admin-net}} } tcp dport 22 accept
          ip saddr { {{grove-net}} } meta l4proto { tcp, udp } th dport 7891 accept
        }
        chain output {
          type filter hook output priority filter; policy accept;
          ct state established,related accept
          oif lo accept
          ip daddr != { {{grove-net}} } meta l4proto { tcp, udp } th dport 7891 drop
        }
      }
# The unit loads the file at each start of the machine.
on_change: [sh, -c, 'nft -f /etc/nftables.conf && systemctl enable --quiet nftables']
# The machine may have had no file before, or one that deletes no rules.
on_first_undo:
  - sh
  - -ec
  - |
    nft flush ruleset
    if test -e /etc/nftables.conf; then nft -f /etc/nftables.conf; else systemctl disable --quiet nftables; fi
confirm:
  # Debian's own rules have this chain too, with another policy.
  command: [sh, -c, 'nft list chain inet filter input | grep -q "policy drop"']
  link: true
  for: 5s
  within: 1m
  every: 1m
