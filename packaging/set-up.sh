#!/bin/sh
# Makes the node's user, data directory and config file where they are missing.
set -e

data=/var/lib/seedling
config=/etc/seedling/seedling.yaml

getent group seedling >/dev/null || groupadd --system seedling
getent passwd seedling >/dev/null ||
	useradd --system --gid seedling --home-dir "$data" --no-create-home --shell /usr/sbin/nologin seedling

# A node that root ran before has left its files to root.
[ ! -d "$data" ] || [ "$(stat -c %U "$data")" = seedling ] || chown -Rh seedling:seedling "$data"
[ -d "$data" ] || install -d -m 0700 -o seedling -g seedling "$data"

[ -d /etc/seedling ] || install -d -m 0755 /etc/seedling
# The link below leads into the data directory, where the node's user can send it on to any name. Root must not create that file.
[ -e "$config" ] || rm -f "$config"
if [ -L "$config" ]; then
	:
elif [ ! -e "$config" ] && [ -e "$data/seedling.yaml" ]; then
	ln -s "$data/seedling.yaml" "$config"
elif [ ! -e "$config" ]; then
	# Without IPv6 in the kernel, [::] cannot be listened on.
	listen='[::]:7891'
	[ -e /proc/net/if_inet6 ] || listen='0.0.0.0:7891'
	(
		umask 027
		echo '# Options of the Grove node, read at its start: man seedlingd' >"$config"
		echo "listen: [\"$listen\"]" >>"$config"
	)
	chgrp seedling "$config"
fi
