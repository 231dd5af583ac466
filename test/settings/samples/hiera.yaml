---
classes:
  - profile::clinic
chrony::servers:
  - "time1.example.org"
  - "time2.example.org"
profile::clinic::max_clients: 40
"motd::content": |
  Kia ora.
  Changes are logged.
