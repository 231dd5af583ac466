#!/bin/sh
# Checks and previews the params for a pull request. With the argument `publish`, after the merge, it tries and promotes them.
set -eu
# This step needs no key, so it also runs for a pull request that gets none.
seedling-ctl check settings.yaml

: "${SEEDLING_HOST:?}" "${SEEDLING_FINGERPRINT:?}" "${GROVE_KEY:?}"
XDG_STATE_HOME=$(mktemp -d)
export XDG_STATE_HOME
trap 'rm -r "$XDG_STATE_HOME"' EXIT
umask 077
mkdir "$XDG_STATE_HOME/seedling"
echo "$GROVE_KEY" | base64 -d > "$XDG_STATE_HOME/seedling/client.key"

seedling-ctl apply settings.yaml --prune --dry-run
[ "${1:-}" = publish ] || exit 0
# A commit that changes nothing is not to blame for a broken site.
if seedling-ctl apply settings.yaml --prune --dry-run --exit-code >/dev/null 2>&1; then
	seedling-ctl rollout
	exit 0
fi
# Exit code 6 is no failure: members wait for their maintenance windows, and the leader goes on by itself.
seedling-ctl apply settings.yaml --prune --try-on 2 --bake "${BAKE:-10m}" --promote --wait \
	--message "$(git log -1 --format=%s 2>/dev/null)" || { code=$?; [ $code = 6 ] || exit $code; }
