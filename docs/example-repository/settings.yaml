set:
  greeting: kia ora
  app-motd: { kind: app, file: apps/motd.yaml }
groups:
  # Machines join this group with their token, so the file lists no members.
  web:
    set:
      web-port: "8080"
      app-nginx: { kind: app, file: apps/nginx.yaml }
