---
tz: Pacific/Chatham
ntp_servers:
  - time1.example.org iburst # the nearest
  - "2001:db8::123"
  - >
    time3.example.org
    prefer
open_ports: [22, 443]
extra_packages: []
ntp_enabled: true
