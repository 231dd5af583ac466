#!/bin/sh
# Upgrades Grove's Debian package for the recipe upgrade-grove.yaml, and goes back when the new node does not work.
#
# The root helper stops with the node, so a unit does the work, with copies of this script and of the package. `install` starts the
# unit, and is cut off when the node stops. The next node, new or earlier, runs its own `install` again, and so learns the result.
# Two releases thus share the commands and the state, which docs/reference/upgrading.md describes: both are a released format.
set -eu

state=/var/lib/grove-upgrade
# The node accepts no change while this file is there: the rollback would lose it.
hold=/var/lib/seedling/may-go-back
# The log is in memory, so a full disk does not cut it, and it is gone after a power cut.
log=/run/grove-upgrade.log
# After this exit code, an app that carries files does not try its change again by itself.
exit_final=79
export DEBIAN_FRONTEND=noninteractive

main() {
	command=${1:-} link_within_seconds=600 link_for_seconds=30
	[ $# -ge 2 ] || usage
	package=$(realpath -m -- "$2")
	shift 2
	while [ $# -gt 0 ]; do
		case ${2:-} in '' | 0* | *[!0-9]*) usage ;; esac
		case $1 in
		--link-within) link_within_seconds=$2 ;;
		--link-for) link_for_seconds=$2 ;;
		*) usage ;;
		esac
		shift 2
	done
	case $command in
	check) check_package ;;
	install) install_package ;;
	confirm) is_installed || fail "grove-node is $(package_state), and not $(field Version)" ;;
	unit) run_unit ;;
	*) usage ;;
	esac
}

usage() {
	echo 'usage: seedling-upgrade check|install|confirm PACKAGE [--link-within SECONDS] [--link-for SECONDS]' >&2
	exit 2
}

fail() {
	echo "$1" >&2
	exit 1
}

field() { dpkg-deb --field "$package" "$1"; }

package_state() { dpkg-query -Wf '${db:Status-Status} ${Version}' grove-node; }

is_installed() {
	version=$(field Version) && dpkg --compare-versions "$(dpkg-query -Wf '${Version}' grove-node)" ge "$version"
}

check_package() {
	name=$(field Package)
	found="$name for $(field Architecture)" needed="grove-node for $(dpkg --print-architecture)"
	[ "$found" = "$needed" ] || fail "the package is $found, and this machine needs $needed"
}

install_package() {
	# An undo installs nothing. It drops a result that nobody has read, which a retry would take for its own.
	if [ "${REASON:-}" = undo ]; then
		rm -rf $state/ended
		return
	fi
	check_package
	mkdir -p $state
	cd $state
	await_unit
	if ! is_installed && ! sha256sum <"$package" | cmp -s - ended/wanted; then
		set_up_unit
		await_unit
	fi
	is_installed || echo "the upgrade to $(field Version) failed $(cat ended/step): $(cat ended/cause)" >&2
	rm -rf ended
	is_installed || exit $exit_final
}

set_up_unit() {
	cat >/etc/systemd/system/grove-upgrade.service <<-END
		[Unit]
		Description=Upgrade of Grove, or its rollback
		ConditionPathExists=$state/running
		StartLimitIntervalSec=0
		[Service]
		ExecStart=/bin/sh $state/running/upgrade.sh unit $state/running/new.deb --link-within $link_within_seconds --link-for $link_for_seconds
		Restart=on-failure
		RestartSec=10
		[Install]
		WantedBy=multi-user.target
	END
	systemctl enable --quiet grove-upgrade
	rm -rf next ended
	mkdir -m 700 next
	cp /usr/libexec/seedling-upgrade next/upgrade.sh
	sha256sum <"$package" >next/wanted
	cp "$package" next/new.deb || {
		rm -r next
		exit 1
	}
	sync
	mv next running
}

await_unit() {
	[ -e running ] || return 0
	touch running/helper-works
	systemctl start grove-upgrade
	while [ -e running ]; do sleep 1; done
}

# systemd runs this again after a failure or a boot, until the directory `running` is renamed. The first run upgrades, and ends at
# any failure. Every later run finds the file `step`, and goes back unless it finds `done`.
run_unit() {
	cd $state/running
	if [ ! -e step ]; then
		upgrade 2>&1 | tee -a $log
		if [ ! -e ./done ]; then
			# A failed installation may have started a node again.
			[ ! -e data.tar ] || stop_node
			exit 1
		fi
	elif [ ! -e ./done ]; then
		rm -rf tree files.tar data.part new.deb
		[ ! -e data.tar ] || go_back
		rm -f data.tar
		sync
		[ -s cause ] || describe_cause >cause || true
		rm -f $hold
		systemctl reset-failed seedlingd || true
		systemctl start --no-block seedlingd
	fi
	rm -f $hold
	sync
	mv -T ../running ../ended
	sync
	rm -f ./*.deb data.tar
}

upgrade() {
	note 'while it fetched dependencies'
	if ! apt_install --download-only; then
		apt-get update
		apt_install --download-only
	fi
	note 'while it saved the earlier package'
	save_package
	note 'while it saved the data'
	stop_node
	save_data
	rm -f helper-works
	note 'while it installed the package'
	began=$(date +%s)
	hold_for $((link_within_seconds + 120))
	apt_install
	note 'while it waited for the new node to start and link'
	hold_for "$link_within_seconds"
	systemctl start seedlingd || fail_unlinked
	await_link
	touch ./done
	sync
}

# The data come first: dpkg starts the earlier node, which would refuse a migrated database.
go_back() {
	stop_node
	restore_data
	hold_for 120 || echo 'the rollback goes on without its hold'
	[ "$(package_state)" = "$(cat earlier-state)" ] || dpkg --install --force-depends earlier.deb
}

# The block stores may have gigabytes, and each block is verified when it is read. So they are neither saved nor erased.
save_data() {
	tar -cf data.part -C /var/lib --anchored --no-wildcards-match-slash \
		--exclude=seedling/./files --exclude=seedling/./copies --exclude='seedling-helper/./users/*/copies' \
		seedling/. seedling-helper/.
	sync
	mv data.part data.tar
}

restore_data() {
	mkdir -p /var/lib/seedling /var/lib/seedling-helper
	find /var/lib/seedling/ /var/lib/seedling-helper/ -mindepth 1 -regextype posix-extended \
		! -regex '/var/lib/seedling/(files|copies)(/.*)?' ! -regex '/var/lib/seedling-helper/users(/[^/]+(/copies(/.*)?)?)?' -delete
	tar -xf data.tar -C /var/lib --keep-directory-symlink
}

# apt keeps no copy of an installed package, so one is built from its files.
save_package() {
	mkdir -p tree/DEBIAN
	dpkg-query -L grove-node | sed -n 's|^/||p' | tar -cf files.tar -C / --no-recursion --ignore-failed-read -T -
	tar -xf files.tar -C tree
	rm files.tar
	dpkg-query -s grove-node | grep -Ev '^(Status|Config-Version):' >tree/DEBIAN/control
	for name in $(dpkg-query --control-list grove-node); do
		cp -p "$(dpkg-query --control-path grove-node "$name")" tree/DEBIAN/"$name"
	done
	dpkg-deb -Znone --build tree earlier.deb
	rm -r tree
	package_state >earlier-state
}

apt_install() {
	# The stop of the node may have interrupted another app's dpkg. If this does not fix it, apt-get says so.
	timeout 10m dpkg --configure -a || true
	timeout 20m apt-get install -y --no-remove -o DPkg::Lock::Timeout=300 "$@" "$package"
}

stop_node() {
	systemctl stop seedlingd.service seedling-helper.socket seedling-helper.service || ! systemctl -q is-active seedlingd
}

# Renaming follows no link of the node's user.
hold_for() {
	date -u -d "+$1 seconds" +%FT%TZ >hold
	chmod 644 hold
	mv -fT hold $hold
	sync
}

# The new helper must work too, or no later upgrade could fix it: `install` makes the file `helper-works`.
await_link() {
	good=0 before=''
	deadline=$(($(uptime_seconds) + link_within_seconds))
	while [ $good -lt "$link_for_seconds" ]; do
		[ "$(uptime_seconds)" -lt $deadline ] || fail_unlinked
		sleep 5
		now=$(systemctl show -P InvocationID seedlingd)
		if [ -e helper-works ] && [ "$now" = "$before" ] && is_linked; then good=$((good + 5)); else good=0; fi
		before=$now
	done
}

uptime_seconds() { cut -d. -f1 /proc/uptime; }

is_linked() {
	timeout 20 seedling-ctl --data-dir /var/lib/seedling --json grove status | grep -q '"connected_peers": *[1-9]'
}

fail_unlinked() {
	: >$log
	if [ "$(systemctl show -P NRestarts seedlingd)" != 0 ] || ! systemctl -q is-active seedlingd; then
		fail "it does not stay up: $(last_words seedlingd)"
	fi
	[ -e helper-works ] || fail "it runs no system app: $(last_words seedling-helper)"
	fail "it had no steady link to a member within $link_within_seconds s"
}

last_words() { journalctl -q -o cat -n 1 --since "@$began" "_SYSTEMD_UNIT=$1.service"; }

note() {
	: >$log
	echo "$1" >step
	sync
}

# The leader gets 300 bytes: the first error of apt or dpkg with the lines around it, or else the last lines.
describe_cause() {
	if [ -e $log ]; then
		{ grep -m1 -B1 -A1 -E '^(dpkg: error|E: )' $log || tail -n 2 $log; } |
			grep -v '^dpkg: error processing package' | tr -s '\r\n ' ' ' | cut -b-190
	else
		echo 'the machine lost power or was restarted'
	fi
}

main "$@"
