set:
  greeting: kia ora
  app-motd: { kind: app, file: apps/motd.yaml }
groups:
  # The column `groups` of sites.csv lists the members.
  web:
    set:
      web-port: "8080"
      app-nginx: { kind: app, file: apps/nginx.yaml }
# Give the columns of this table no value above: a new site would start with that value, and not with its own.
members: sites.csv
