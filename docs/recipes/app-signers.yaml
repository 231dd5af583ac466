# The keys whose signed apps the machines run. It replaces a lost or stolen key. Sign it with the key from the safe: every
# list keeps that key, so a machine from an old image catches up.
#
# Needs: your public keys below, and a higher serial number with each change
app: signers
user: root
tell_leader: true
render:
  - target: /etc/seedling/app-signers
    mode: "0644"
    template: |
      # serial 1
      safe ssh-ed25519 KEY_FROM_THE_SAFE
      daily ssh-ed25519 KEY_FOR_DAILY_USE
    check:
      - sh
      - -euc
      - |
        present=/etc/seedling/app-signers
        refuse() { echo "$1"; exit 1; }
        serial() { awk '/^# serial [0-9]+$/ {n = $3} END {print n == "" ? 0 : n}' "$1"; }
        safe() { awk '$1 == "safe" {print $3; exit}' "$1"; }
        test "$(serial "$0")" -gt 0 || refuse 'the list has no line "# serial NUMBER"'
        test "$(serial "$0")" -ge "$(serial $present)" || refuse 'the list has a lower serial number than the present one'
        test "$(cut -d' ' -f2,3 "$0" | ssh-keygen -l -f - | wc -l)" = "$(grep -c '^ *[^ #]' "$0")" ||
          refuse 'the list has a line that is not NAME TYPE KEY, or a damaged key'
        # A list that `apps trust` wrote does not say which of its keys is from the safe.
        key=$(safe "$0") known=$(safe $present)
        test -n "$key" && test "$key" = "${known:-$key}" && grep -v '^ *#' $present | grep -qF " $key" ||
          refuse 'the list lacks the key from the safe'
        # Neither a repair nor another list with the same number may bring back a key that was deleted.
        test "$(serial "$0")" -gt "$(serial $present)" || ! grep '^ *[^ #]' "$0" | grep -qvxFf $present ||
          refuse 'a list that adds a key needs a higher serial number'
      - "{{file}}"
# An undo would trust a removed key again.
confirm: false
