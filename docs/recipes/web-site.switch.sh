#!/bin/bash
# Takes a snapshot of a release, checks it on a port of its own, and switches nginx to it.
# Grove runs this as root for each change, repair and undo, with the params of web-site.yaml.
# Leave this file as it is, so that you can overwrite it with a newer one.
#
# The link $state/live names the snapshot that has the visitors, and $state/next the one that is being checked.
# The live snapshot is always whole and on the disk, so a run may be cut off anywhere.
# Each snapshot has a PHP-FPM of its own. One of an older definition uses Debian's, which runs as www-data.
set -euo pipefail
shopt -s nullglob

# An older definition lacks these params.
start_seconds=${PARAM_START_SECONDS:-15}
healthy_checks=${PARAM_HEALTHY_CHECKS:-3}
drain_minutes=${PARAM_DRAIN_MINUTES:-10}

app='web-site'
account='grove-web-site'
state=/srv/.$app
data=/srv/$app/data
units=/etc/systemd/system
# The unit is not among systemd's, or Grove would stop the live release's PHP in a rollback to an older definition.
php_unit=/etc/$app.php-fpm.service
php_file=/etc/$app.php-fpm.conf
# nginx does not read the file that Grove writes, or a reboot or another app's reload would put an unchecked release's file in force.
next_nginx_file=/etc/nginx/$app.next
nginx_file=/etc/nginx/conf.d/grove-$app.conf
error_log=/var/log/nginx/$app.error.log

release() {
  local earlier giver='' taker=''
  install -d -m 711 "$state"
  # "remove" runs when Grove has already deleted this file.
  install -m 700 "$0" "$state/switch"
  # nginx would make its log readable for all.
  [[ -e $error_log ]] || install -m 640 -g adm /dev/null "$error_log"
  # "diagnose" shows the logs from this file's time on. A refused release prints its own log, and moves that time again.
  [[ $REASON == @(undo|run|drift) ]] || touch "$state/logs-since"

  delete_unused_snapshots
  claim_ports "$PARAM_PORT" "$PARAM_CHECK_PORT"
  claim_names
  check_ports
  check_owners
  take_snapshot
  plan_move
  share_data
  start_php
  load_nginx_file "$(nginx_file_for_both)"
  check_next
  if [[ $giver == www-data ]]; then await_older_workers; fi
  # Again, for what the live release has written meanwhile.
  share_data
  earlier=$(readlink -m "$state/live/.php-fpm.sock")
  switch_to_next
  drain "$earlier"
  stop_unused_php
  hand_over_data
}

delete_unused_snapshots() {
  if [[ -L $state/next ]]; then rm -rf "$(readlink "$state/next")" "$state/next"; fi
  find "$state" -maxdepth 1 -name 'release-*' ! -path "$(readlink "$state/live")" -mmin "+$drain_minutes" -exec rm -rf {} +
  stop_unused_php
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

# nginx only warns of a name that two apps have, and gives all its visitors to one of them.
claim_names() (
  local names other name
  names=$(tr -s '[:space:]' '\n' <<<"${PARAM_HOST_NAMES-}")
  lock_nginx
  for other in /srv/.[!.]*/host-names; do
    if [[ $other != "$state/host-names" ]] && name=$(grep -Fixm 1 -e "$names" "$other"); then
      echo "$name is listed in $other: take it from that app"
      exit 75   # asks for a later try, because that app may be about to give the name up
    fi
  done
  sed '/^$/d' <<<"$names" >"$state/host-names"
)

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
  rsync --archive --checksum --exclude /data --exclude '/.php-fpm.*' "${shared[@]}" "/srv/$app/" "$snapshot" || refuse 'the files cannot be copied'
  ln -sT "$data" "$snapshot/data"
  if [[ -e $php_file ]]; then install -m 600 "$php_file" "$snapshot/.php-fpm.conf"; fi
}

has_own_php() {
  [[ -e $state/$1/.php-fpm.conf ]]
}

# The data moves from www-data to the site's account with the newer definition, and back with a rollback.
# An older script does not move the data back, so neither the owner of data/ nor the live release tells alone.
plan_move() {
  if has_own_php next; then
    if [[ $(stat -Lc %U "$data") == www-data ]] || { [[ -e $state/live ]] && ! has_own_php live; }; then
      giver=www-data taker=$account
    fi
  elif has_own_php live || [[ $(stat -Lc %U "$data") == "$account" ]]; then
    giver=$account taker=www-data
  fi
}

# Both releases write for a while. Each account shares its own files, so no link in data/ can mislead root.
share_data() {
  local both="u:$giver:rwX,u:$taker:rwX"
  [[ $giver ]] || return 0
  env -C / runuser -u "$giver" -- find "$data/" -ignore_readdir_race -type d ! -executable -prune -o -user "$giver" \
    \( -type d -exec setfacl -m "$both,d:${both/,/,d:}" {} + -o -type f -exec setfacl -m "$both" {} + \) ||
    runuser -u "$taker" -- test -w "$data" || refuse "$data cannot be shared with $taker: its file system needs ACLs"
}

# An upload that began under an older nginx file goes to Debian's PHP-FPM, which cannot read the new release's secrets.
# Another app's WebSocket may keep such a worker for hours.
await_older_workers() {
  local deadline=$((SECONDS + 300))
  while ((SECONDS < deadline)) && grep -qsz '^nginx: worker process is shutting down' /proc/[0-9]*/cmdline; do sleep 1; done
}

# Only an owner can change a file's mode, or open a file that was made private.
hand_over_data() {
  [[ $giver ]] || return 0
  chown -R --from "$giver" "$taker" "$data/" || [[ $(stat -Lc %U "$data") == "$taker" ]]   # a file may go meanwhile
}

start_php() {
  local link unit
  for link in live next; do
    if [[ -e $state/$link ]] && ! has_own_php $link; then ln -sfT /run/php/php-fpm.sock "$state/$link/.php-fpm.sock"; fi
  done
  if has_own_php next; then
    unit=$(unit_of_next)
    cp "$php_unit" "$units/$unit"
    systemctl enable --quiet --now "$unit" || refuse "PHP-FPM does not start: $(log_of_php | grep -Em 1 'ALERT|ERROR|Failed')"
  else
    systemctl start --all 'php*-fpm.service'
  fi
}

unit_of_next() {
  echo "$app.php@$(basename "$(readlink "$state/next")").service"
}

log_of_php() {
  journalctl --sync
  journalctl -qab -o cat -u "$(unit_of_next)"
}

# Requests that wait for a free process would be lost when their PHP-FPM stops. $1 is its socket.
drain() {
  local deadline=$((SECONDS + 30))
  while sleep 1 && ((SECONDS < deadline)); do
    [[ $(ss -Hx src "$1") ]] || break
  done
}

stop_unused_php() {
  local file unit snapshot
  for file in "$units/$app".php@release-*.service; do
    unit=${file##*/}
    snapshot=$state/$(basename "${unit#*@}" .service)
    if [[ $snapshot -ef $state/live ]]; then continue; fi
    rm -f "$units"/*.wants/"$unit"
    # systemd refuses to stop a unit whose file it could not load.
    if [[ $(systemctl show -P ActiveState "$unit") != inactive ]]; then systemctl stop --no-block "$unit"; fi
    if [[ ! -e $snapshot ]]; then rm "$file"; fi
  done
}

# An older nginx file names Debian's PHP-FPM. While a release has its own, each must be reached through its snapshot.
nginx_file_for_both() {
  if has_own_php live || has_own_php next; then
    sed "s|unix:/run/php/php[0-9.]*-fpm\.sock|unix:$state/\$release/.php-fpm.sock|" "$next_nginx_file" >"$state/nginx.conf"
    echo "$state/nginx.conf"
  else
    echo "$next_nginx_file"
  fi
}

# A reload closes idle connections, so nginx gets one only for a changed file.
load_nginx_file() (
  lock_nginx
  if ! cmp -s "$1" "$nginx_file" || ! cmp -s "$1" "$state/loaded.conf"; then
    replace_file "$1" "$nginx_file"
    if ! { nginx -qt && reload_nginx && systemctl start nginx; }; then
      if [[ -e $state/loaded.conf ]]; then replace_file "$state/loaded.conf" "$nginx_file"; else rm "$nginx_file"; fi
      fail "nginx refuses $app.nginx.conf"
    fi
    replace_file "$1" "$state/loaded.conf"
  fi
  systemctl start nginx
)

unload_nginx_file() (
  lock_nginx
  rm -f "$nginx_file"
  if [[ -e $state/loaded.conf ]]; then reload_nginx; fi
)

# nginx ignores a reload that it cannot carry out, and systemctl still succeeds. Only a new worker proves the reload.
reload_nginx() {
  local log=/var/log/nginx/error.log master workers logged reasons
  master=$(systemctl show -P MainPID nginx)
  ((master > 0)) || return 0
  workers=$(children_of "$master")
  logged=$(stat -c %s "$log") || logged=0
  systemctl reload nginx || return
  for _ in {1..30}; do
    sleep 1
    if grep -qvxF "$workers" <(children_of "$master"); then return 0; fi
    reasons=$(tail -c "+$((logged + 1))" "$log" | sed -n "s/^[0-9/: ]*\[emerg\] $master#[0-9]*: //p" | uniq)
    # nginx tries a taken address five times.
    [[ -z $reasons || ${reasons##*$'\n'} == 'bind() to '* ]] || break
  done
  echo "nginx ignored the reload: ${reasons:-see $log}"
  return 1
}

children_of() {
  grep -lsx "PPid:.$1" /proc/[0-9]*/status || true   # a process may end meanwhile
}

# Apps take turns, or one would test another's file, or take another's reload for its own.
lock_nginx() {
  (umask 077 && touch /run/grove-nginx.lock)
  exec 9</run/grove-nginx.lock
  flock 9
}

replace_file() {
  cp "$1" "$2.new"
  sync "$2.new"
  mv "$2.new" "$2"
}

check_next() {
  local logged crash why
  logged=$(stat -c %s "$error_log")
  crash=$(last_crash)
  if why=$(becomes_healthy "$PARAM_CHECK_PORT"); then return; fi
  tail -c "+$((logged + 1))" "$error_log" | errors_of_next
  if [[ $why == *502 && $(last_crash) != "$crash" ]]; then why+=": PHP got $(last_crash | grep -o 'signal [^)]*)')"; fi
  if [[ $why == *'no answer' || $why == *503 ]]; then why+=" for $start_seconds s (the param start-seconds in $app.yaml)"; fi
  refuse "$why"
}

# Picks the errors of the health checks from nginx's log, which also has those of the live release's visitors.
# An entry may have several lines. nginx cuts the host off a long one, which is then known by the snapshot's path.
errors_of_next() (
  local snapshot
  snapshot=$(readlink "$state/next")
  export LC_ALL=C
  sed -E 's|^[0-9/]{10} [0-9:]{8} \[\w+\] [0-9#]+: (\*[0-9]+ )?|\x00|' |
    sed -zE "\%$snapshot|, host: \"127.0.0.1:$PARAM_CHECK_PORT\"\n$%!d
      s%(\" while reading [a-z ]*)?, client: 127.*%\n%; s%^FastCGI sent in stderr: \"(PHP message: )?%%
      s%(; )?PHP message: %\n%g; s%$snapshot/%%g" |
    tail -zn 5 | uniq -z | tr -d '\0'
)

last_crash() {
  log_of_php | sed -n '/ exited on signal /p' /var/log/php*-fpm.log - | tail -n 1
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
  sync -f "$state" "$units"
  mv -T "$state/next" "$state/live"
  sync "$state"
}

refuse() {
  delete_unused_snapshots
  touch "$state/logs-since"
  fail "$1"
}

# Takes away the snapshots and their PHP. The data and the account stay.
remove() {
  # An app that was unset and is deployed again has a first undo too, while its earlier release still serves.
  if [[ ${OPERATION-} == on_first_undo && -e $next_nginx_file ]]; then return; fi
  unload_nginx_file
  rm -rf "$state" "$error_log"*
  stop_unused_php
  systemctl daemon-reload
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
