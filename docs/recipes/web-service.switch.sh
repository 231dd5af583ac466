#!/bin/bash
# Starts a release beside the running one, checks it, switches nginx, and drains the earlier release.
# Grove runs this as root for each change, repair and undo, with the params of web-service.yaml.
#
# Each instance runs from a snapshot, $state/PORT. The link $state/live names the one that has the visitors.
# That snapshot is always whole, on the disk and enabled, so a run may be cut off anywhere: the next run tidies up.
set -euo pipefail
shopt -s nullglob

start_seconds=30   # for a release to become healthy
healthy_checks=5   # in a row, a second apart, before the switch and again after it
drain_seconds=30   # for open requests and WebSockets of the earlier release

app='web-service'
state=/srv/.$app
units=/etc/systemd/system
# nginx does not read the file that Grove writes, or a reboot or another app's reload would put an unchecked release's file in force.
next_nginx_file=/etc/nginx/$app.next
nginx_file=/etc/nginx/conf.d/grove-$app.conf

release() {
  local old='' new=$PARAM_FIRST_PORT why
  install -d -m 711 "$state"
  # "remove" runs when Grove has already deleted this file.
  install -m 700 "$0" "$state/switch"
  if [[ -e $state/live ]]; then old=$(readlink "$state/live"); fi
  if [[ $old == "$new" ]]; then new=$PARAM_SECOND_PORT; fi

  retire_all_but "$old"
  claim_ports "$PARAM_PORT" "$PARAM_FIRST_PORT" "$PARAM_SECOND_PORT"
  if [[ $REASON == undo && $old ]] && is_current "$old" && answers "$old"; then
    load_nginx_file "$next_nginx_file"
    return
  fi
  check_ports "$new"
  check_owners
  take_snapshot "$new"
  systemctl start "$app@$new" || refuse "$new" "$(systemd-analyze verify "$app@$new.service" 2>&1)"
  why=$(becomes_healthy "$new") || refuse "$new" "$why"
  systemctl enable --quiet --no-reload "$app@$new"
  load_nginx_file "$next_nginx_file"
  switch_to "$new"
  if ! why=$(stays_healthy "$PARAM_PORT"); then
    if [[ $old ]]; then
      switch_to "$old"
      load_nginx_file "$state/$old/nginx.conf"
    fi
    refuse "$new" "$why"
  fi
  retire_all_but "$new"
}

# Whether an instance runs the files that are in place now. An undo then leaves it alone.
is_current() {
  [[ $1 == "$PARAM_FIRST_PORT" || $1 == "$PARAM_SECOND_PORT" ]] &&
    cmp -s "/etc/default/$app" "$state/$1/environment" &&
    cmp -s "$units/$app@.service" "$units/$app@$1.service" &&
    [[ -z $(copy_code "$1" --dry-run --itemize-changes --delete --no-times 2>&1) ]]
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
  local listener
  [[ -z $(ss -Hltn "sport = :$1") ]] || fail "port $1 is in use: choose another in $app.yaml"
  listener=$(ss -Hltnp "sport = :$PARAM_PORT")
  [[ -z $listener || $listener == *'"nginx"'* ]] || fail "port $PARAM_PORT is in use: choose another in $app.yaml"
}

take_snapshot() {
  local shared=()
  if [[ -e $state/live ]]; then shared=(--link-dest "$state/live/code"); fi
  mkdir -m 711 "$state/$1"
  copy_code "$1" "${shared[@]}" || refuse "$1" 'the code cannot be copied'
  mkdir "$state/$1/code/data"
  touch "$state/$1/port-$1"
  install -m 600 "/etc/default/$app" "$state/$1/environment"
  cp "$next_nginx_file" "$state/$1/nginx.conf"
  # With a copy of the unit, the instance keeps its start command when it restarts during a later release.
  cp "$units/$app@.service" "$units/$app@$1.service"
  systemctl daemon-reload
}

# The service controls what is in data/, so root never reads there.
copy_code() {
  rsync --archive --checksum --exclude /data "${@:2}" "/srv/$app/" "$state/$1/code"
}

# A crash does not end the wait, because a good release also crashes while its database starts.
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

switch_to() {
  ln -sfn "$1" "$state/next"
  sync -f "$state" "$units"
  mv -T "$state/next" "$state/live"
  sync "$state"
}

refuse() {
  local log
  log=$(journalctl -q -o cat -n 40 --since "-$SECONDS s" "_SYSTEMD_UNIT=$app@$1.service")
  retire "$1"
  fail "${log:+$log$'\n'}$2"
}

retire_all_but() {
  local snapshot
  for snapshot in "$state"/[0-9]*; do
    if [[ ${snapshot##*/} != "$1" ]]; then retire "${snapshot##*/}"; fi
  done
}

retire() {
  if [[ -e $units/$app@$1.service ]]; then
    drain "$1"
    # systemd refuses to stop a unit whose file it could not load.
    if [[ $(systemctl show -P ActiveState "$app@$1") != inactive ]]; then systemctl stop "$app@$1"; fi
    if systemctl is-failed --quiet "$app@$1"; then systemctl reset-failed "$app@$1"; fi
  fi
  rm -f "$units"/*.wants/"$app@$1.service" "$units/$app@$1.service"
  if [[ $state/live -ef $state/$1 ]]; then rm "$state/live"; fi
  rm -rf --one-file-system "${state:?}/$1"
}

drain() {
  local deadline=$((SECONDS + drain_seconds))
  while sleep 1 && ((SECONDS < deadline)); do
    [[ $(ss -Htn state established state syn-sent "dst 127.0.0.1:$1") ]] || break
  done
}

# Takes away the instances and their snapshots. The data and the account stay.
remove() {
  # An app that was unset and is deployed again has a first undo too, while its earlier release still serves.
  if [[ ${OPERATION-} == on_first_undo && -e $next_nginx_file ]]; then return; fi
  rm -f "$nginx_file"
  if [[ -e $state/loaded.conf ]]; then systemctl try-reload-or-restart nginx; fi
  retire_all_but ''
  systemctl daemon-reload
  rm -rf --one-file-system "$state"
}

fail() {
  echo "$1"
  exit 1
}

case ${1-} in
  release) release ;;
  probe) answers "$PARAM_PORT" ;;
  remove) remove ;;
  *) fail "Grove runs this script. For a new instance: seedling-ctl apps run $app" ;;
esac
