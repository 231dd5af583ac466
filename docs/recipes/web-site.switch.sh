#!/bin/bash
# Takes a snapshot of a release, checks it on a port of its own, and switches nginx to it.
# Grove runs this as root for each change, repair and undo, with the params of web-site.yaml.
#
# The link $state/live names the snapshot that has the visitors, and $state/next the one that is being checked.
# The live snapshot is always whole and on the disk, so a run may be cut off anywhere.
set -euo pipefail
shopt -s nullglob

start_seconds=15   # for a release to become healthy
healthy_checks=3   # in a row, a second apart
drain_minutes=10   # an earlier snapshot stays at least this long, for its open requests

app='web-site'
state=/srv/.$app
# nginx does not read the file that Grove writes, or a reboot or another app's reload would put an unchecked release's file in force.
next_nginx_file=/etc/nginx/$app.next
nginx_file=/etc/nginx/conf.d/grove-$app.conf

release() {
  local why
  install -d -m 711 "$state"
  # "remove" runs when Grove has already deleted this file.
  install -m 700 "$0" "$state/switch"

  delete_unused_snapshots
  claim_ports "$PARAM_PORT" "$PARAM_CHECK_PORT"
  check_ports
  check_owners
  take_snapshot
  systemctl start --all 'php*-fpm.service'
  load_nginx_file "$next_nginx_file"
  why=$(becomes_healthy "$PARAM_CHECK_PORT") || refuse "$why"
  switch_to_next
}

delete_unused_snapshots() {
  if [[ -L $state/next ]]; then rm -rf "$(readlink "$state/next")" "$state/next"; fi
  find "$state" -maxdepth 1 -name 'release-*' ! -path "$(readlink "$state/live")" -mmin "+$drain_minutes" -exec rm -rf {} +
}

# Another app's port may be free now, and needed by its next release.
claim_ports() {
  local ports other port
  ports=$(printf '%s\n' "$@" | sort)
  [[ -z $(uniq -d <<<"$ports") ]] || fail "the ports in $app.yaml must differ"
  for other in /srv/.[!.]*/ports; do
    if [[ $other != "$state/ports" ]] && port=$(grep -Fxm 1 "$ports" "$other"); then
      fail "port $port is listed in $other: choose another in $app.yaml"
    fi
  done
  echo "$ports" >"$state/ports"
}

check_owners() {
  local path
  path=$(find "/srv/$app/" -path "/srv/$app/data" -prune -o \( ! -user root -o ! -type l -perm /022 \) -print -quit)
  [[ -z $path ]] || fail "only root may be able to write $path: give the source in $app.yaml no owner"
}

# Another program would answer the health check in place of the release.
check_ports() {
  local port listener
  for port in "$PARAM_PORT" "$PARAM_CHECK_PORT"; do
    listener=$(ss -Hltnp "sport = :$port")
    [[ -z $listener || $listener == *'"nginx"'* ]] || fail "port $port is in use: choose another in $app.yaml"
  done
}

# The site controls what is in data/, so root never reads there.
take_snapshot() {
  local snapshot shared=()
  if [[ -e $state/live ]]; then shared=(--link-dest "$state/live/"); fi
  snapshot=$(mktemp -d "$state/release-XXXXXXXX")
  ln -sT "$snapshot" "$state/next"
  rsync --archive --checksum --exclude /data "${shared[@]}" "/srv/$app/" "$snapshot" || refuse 'the files cannot be copied'
  ln -sT "/srv/$app/data" "$snapshot/data"
}

# A reload closes idle connections, so nginx gets one only for a changed file.
load_nginx_file() {
  if ! cmp -s "$1" "$nginx_file" || ! cmp -s "$1" "$state/loaded.conf"; then
    replace_file "$1" "$nginx_file"
    if ! nginx -qt; then
      if [[ -e $state/loaded.conf ]]; then replace_file "$state/loaded.conf" "$nginx_file"; else rm "$nginx_file"; fi
      fail "nginx refuses $app.nginx.conf"
    fi
    systemctl try-reload-or-restart nginx
    # The command ends before nginx has replaced its workers.
    sleep 2
    replace_file "$1" "$state/loaded.conf"
  fi
  systemctl start nginx
}

replace_file() {
  cp "$1" "$2.new"
  sync "$2.new"
  mv "$2.new" "$2"
}

becomes_healthy() {
  local deadline=$((SECONDS + start_seconds)) why
  until why=$(stays_healthy "$1"); do
    ((SECONDS < deadline)) || fail "$why"
  done
}

stays_healthy() {
  for _ in $(seq "$healthy_checks"); do
    sleep 1
    answers "$1" || return
  done
}

answers() {
  local status
  status=$(curl -qgs -m 5 -o /dev/null -w '%{http_code}' "http://127.0.0.1:$1$PARAM_HEALTH_PATH") || status='no answer'
  [[ $status != 2?? ]] || return 0
  echo "$PARAM_HEALTH_PATH on port $1 gave $status"
  return 1
}

switch_to_next() {
  # The draining of the earlier snapshot counts from now.
  touch -c "$state/live"
  sync -f "$state"
  mv -T "$state/next" "$state/live"
  sync "$state"
}

# Prints PHP's last error in this snapshot, which no visitor has seen.
refuse() {
  local snapshot
  snapshot=$(readlink "$state/next")
  delete_unused_snapshots
  tail -n 200 "/var/log/nginx/$app.error.log" |
    sed -n "\|$snapshot|{s|$snapshot/||g; s/\" while reading .*//; s/.*PHP message: //p}" | tail -n 1
  fail "$1"
}

# Takes away the snapshots. The data stays.
remove() {
  # An app that was unset and is deployed again has a first undo too, while its earlier release still serves.
  if [[ ${OPERATION-} == on_first_undo && -e $next_nginx_file ]]; then return; fi
  rm -f "$nginx_file"
  if [[ -e $state/loaded.conf ]]; then systemctl try-reload-or-restart nginx; fi
  rm -rf "$state" "/var/log/nginx/$app.error.log"*
}

fail() {
  echo "$1"
  exit 1
}

case ${1-} in
  release) release ;;
  probe) answers "$PARAM_PORT" ;;
  remove) remove ;;
  *) fail "Grove runs this script. For a new snapshot: seedling-ctl apps run $app" ;;
esac
