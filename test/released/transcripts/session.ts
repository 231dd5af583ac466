/**
 * The commands of the last release's guide, as one session of an operator. Each step starts from the previous
 * step's state.
 *
 * A step is `NODE: WORDS`. `~/` is the session's directory, `{NODE}` a fingerprint and `{NODE address}` an
 * address. `{invite}` and `{token}` are the last ones printed, and `{closed day}` is the weekday in three
 * days. `wait` lets the nodes and their apps come to rest. A changed step needs a new recording. `[WORDS]` at
 * the end of a step are given only to today's programs: a script must add them, as the changelog says.
 */

export const nodes = ['office', 'clinic-7', 'clinic-8', 'spare', 'newcomer'] as const;

export const files: { readonly [name: string]: string } = {
  'sign.yaml': `app: sign
params: [{name: text, default_value: nothing}, {name: api-token, secret: true}]
on_change: [/bin/sh, -c, "echo told"]
render: [{target: ~/sign.txt, template: "{{text}}"}]`,
  'time.yaml': `app: time
params: [{name: server, default_value: none}]
follow: {server: ntp-server}
on_change: [/bin/sh, -c, "echo server $PARAM_SERVER"]`,
  'shop.yaml': `app: shop
params: [{name: release, default_value: none, pattern: "[a-z0-9.]+"}]
follow: {release: release}
check: [/bin/sh, -c, "echo checked"]
on_change: [/bin/sh, -c, 'test "$PARAM_RELEASE" != broken']
confirm: {command: [/bin/true], within: 60s}`,
  'motd.yaml': `app: motd
user: {user}
tell_leader: true
params: [{name: greeting}]
follow: {greeting: greeting}
on_change: [/bin/true]
confirm: {command: [/bin/true], within: 60s, every: 1h}`,
  'first.yaml': 'set:\n  banner: welcome\n',
  'port.yaml': `app: port
user: {user}
params: [{name: port, pattern: "[0-9]+"}]
follow: {port: port}
confirm: false
render: [{target: ~/port.txt, template: "{{port}}"}]`,
  'checked.yaml': `set: {app-port: {kind: app, file: port.yaml}, port: 80}
groups: {north: {members: [clinic-7], set: {port: 8080}}}`,
  'mistaken.yaml': 'set: {app-port: {kind: app, file: port.yaml}, port: eighty}',
  'records.yaml': 'set: {users: [{name: ana, shell: bash}, {name: ben, shell: zsh}]}',
  'kiosk.yaml': `app: kiosk
tell_leader: true
window: quiet-hours
params: [{name: title, default_value: none}]
follow: {title: kiosk-title}
on_change: [/bin/true]
diagnose: [/bin/echo, running]
confirm: {command: [/bin/true], within: 60s}`,
  'menu.yaml': `app: menu
user: {user}
render: [{source: menu.html, target: ~/www/menu.html, make_directory: true}]
confirm: {command: [/bin/true], within: 60s}`,
  'menu.html': 'soup of the day',
  'cafe.yaml': cafe('menu.html', '/bin/true'),
  'cafe-next.yaml': cafe('value.txt', '/bin/true'),
  'cafe-broken.yaml': cafe('menu.html', '/bin/false'),
  'orders.yaml': orders('first'),
  'orders-next.yaml': orders('second'),
  'stock.yaml': orders('first').replaceAll('orders', 'stock'),
  'stock-next.yaml': orders('second').replaceAll('orders', 'stock'),
  'site.env': 'DB_HOST=db\nDB_PASSWORD=first\n',
  'renewed.env': 'DB_HOST=db\nDB_PASSWORD=second\n',
  'replica.env': 'DB_PASSWORD_REPLICA=third\n',
  'value.txt': 'a long enough value',
  passphrase: 'correct horse battery staple',
};

function cafe(source: string, command: string): string {
  return `app: cafe
user: {user}
render: [{source: ${source}, target: ~/cafe/index.html, make_directory: true}]
on_change: [${command}]
confirm: {command: [/bin/true], within: 60s}`;
}

function orders(form: string): string {
  return `app: orders
user: {user}
render: [{template: ${form}, target: ~/orders.txt}]
migrate: {command: [/bin/true]}
confirm: {command: [/bin/true], within: 60s}`;
}

const lines = `
  office: fingerprint
  office: ping
  office: grove members
  office: grove init --label office
  office: grove invite {clinic-7} clinic-7
  clinic-7: grove join {invite}
  office: grove invite {spare} spare
  spare: grove join {invite}
  office: grove param set greeting "kia ora"
  office: grove param set report-address --kind email ops@example.org
  office: grove param set image registry.example.org/clinic/shop@sha256:${'c'.repeat(63)}x
  office: grove apply ~/first.yaml
  office: grove param unset report-address
  wait
  clinic-7: grove param set greeting hello
  office: grove param set greeting hello --expect-seq 1
  office: status
  clinic-7: grove status
  office: grove members
  office: grove peers
  office: grove params
  office: grove history
  office: grove payload
  clinic-7: grove accept-jump 99
  clinic-7: apps create --from ~/sign.yaml
  clinic-7: apps create setup --param text=nothing --install /bin/true
  clinic-7: apps install setup
  wait
  clinic-7: apps param set sign api-token --file ~/value.txt
  wait
  clinic-7: apps param unset sign api-token
  wait
  clinic-7: grove map sign text greeting
  wait
  clinic-7: apps param set sign text mine
  clinic-7: grove mappings
  clinic-7: apps list
  clinic-7: apps show sign
  clinic-7: grove unmap sign text
  clinic-7: apps remove setup
  office: keys authorise ${'ab'.repeat(32)} Ana
  office: keys list
  office: keys revoke ${'ab'.repeat(32)}
  office: audit
  office: events
  office: inspect
  office: debug bundle ~/bundle.tar.gz --seconds 1
  spare: grove leave
  office: grove revoke {spare}
  office: grove leave

  office: grove invite {clinic-8} clinic-9
  clinic-8: grove join --instead {invite}
  office: grove rename clinic-9 clinic-8
  clinic-7: apps apply ~/time.yaml --dry-run
  clinic-7: apps apply ~/time.yaml
  wait
  office: grove param set ntp-server 192.0.2.1 --wait
  clinic-7: apps run time
  wait
  clinic-7: apps retry time
  clinic-7: apps cancel time
  clinic-7: apps diff sign
  clinic-7: apps overwritten sign
  clinic-7: apps logs time
  office: grove param set ntp-server 192.0.2.2 --wait
  office: grove param get ntp-server
  office: grove param get greeting --seq 4
  office: grove revert 4 --dry-run
  office: grove revert 4 banner
  office: grove param set smtp-password --kind password --file ~/value.txt
  office: grove param set db-token --kind password --file ~/value.txt --for clinic-7 --for clinic-8
  office: grove rollout --wait
  office: grove rollout
  office: grove export > ~/settings.yaml
  office: grove apply ~/settings.yaml --dry-run
  office: grove peers add clinic-7 {clinic-7 address}
  office: grove token create --uses 50 --expires 2h --label-prefix site-
  office: grove token list
  office: grove token withdraw {token}
  office: grove recovery-key create ~/grove.key
  office: grove standby add clinic-7
  office: grove standby list
  office: grove standby remove clinic-7
  office: grove standby none
  office: backup ~/office.backup --passphrase-file ~/passphrase
  restored: restore ~/office.backup --passphrase-file ~/passphrase
  office: reload
  office: doctor
  wait
  clinic-8: grove take-over
  office: grove take-over --recovery-key ~/grove.key
  wait
  office: grove hand-over clinic-7
  wait for clinic-7 to lead
  clinic-7: grove hand-over office
  wait for office to lead
  office: grove invite {spare} spare
  spare: grove join {invite}
  wait
  spare: grove found-again
  spare: grove leave --accept leader-leaves
  office: grove revoke spare

  office: version
  office: fingerprint --own
  office: keys authorise ${'cd'.repeat(32)} ci --role publish
  office: keys list
  office: keys confirm
  office: grove group add north clinic-7 clinic-8
  office: grove group remove north clinic-8
  office: grove group list
  office: set ntp-server 192.0.2.9 --on north
  office: set ntp-server 192.0.2.7 --on clinic-8 --message "a server of its own"
  office: set tls-key --kind password --file ~/value.txt --on clinic-7
  office: get ntp-server --on clinic-7
  office: params
  office: params --all
  office: unset ntp-server --on clinic-8
  clinic-7: apps apply ~/shop.yaml
  wait
  office: set release 1.5.0 --wait
  clinic-7: apps logs shop
  clinic-7: apps show shop
  clinic-7: apps hold shop
  clinic-7: apps resume shop
  office: rollout --wait
  office: set release 1.6.0 --try-on clinic-7 --bake 1s --promote --wait
  office: set release 1.7.0 --try-on north --bake 1s --wait
  office: grove trial
  office: grove trial resume
  office: grove trial promote --wait
  office: set release broken --try-on 1 --bake 1s --promote --wait
  office: grove trial abort
  wait
  office: rollout --wait
  office: set release broken --accept failed-value
  office: set release 1.7.0 --wait
  office: set release broken
  office: set release 1.7.0 --wait
  office: members
  office: history
  office: grove undone
  office: grove dismiss 3fa2b1c409de
  office: grove export > ~/settings.yaml
  office: grove apply ~/settings.yaml --prune --dry-run --exit-code
  office: grove apply ~/site.env --dry-run --exit-code
  office: set db-password first --kind text
  office: grove apply ~/renewed.env
  office: get db-password
  office: grove apply ~/replica.env --accept new-reader
  office: get db-password-replica
  office: grove revert 4 --secrets --dry-run
  office: grove invite {spare} spare
  spare: grove join {invite}
  spare: grove found-again --accept leader-heard
  spare: grove leave --accept leader-leaves
  office: grove revoke spare

  office: apps sign ~/motd.yaml --key ~/daily
  office: apps trust ~/daily.pub
  office: set app-motd --kind app --file ~/motd.yaml --on north --wait
  clinic-7: apps show motd
  office: apps fleet
  office: apps fleet shop
  office: members clinic-7
  office: retry shop --on north --wait
  office: token create --uses 2 --label-prefix site- --group north --signer ~/daily.pub
  newcomer: join {token}
  wait for the new member's report
  office: rollout --wait --all --timeout 60
  office: invite clinic-7
  office: group add south clinic-8
  office: group add east
  office: group move south east clinic-8
  office: group rename east west
  office: set greeting Hi --try-on 1 --then 50% --bake 1s --promote --wait
  office: trial
  office: trial widen
  office: set greeting Welcome --wait
  office: undo --dry-run
  office: undo --wait
  office: set banner first
  office: revert 4 banner
  office: undo {previous version}
  office: export > ~/settings.yaml
  office: apply ~/settings.yaml --prune --try-on 2 --bake 1s --promote --wait --message "No change"
  office: standby add clinic-7
  office: revoke clinic-8
  office: leave

  office: check ~/motd.yaml
  office: check ~/checked.yaml
  office: check ~/checked.yaml --on north
  office: check ~/mistaken.yaml
  office: rollout --wait --all --timeout 60
  office: apps signers
  office: token refused
  office: recovery-key confirm ~/grove.key
  office: recovery-key confirm ~/value.txt
  office: apply ~/records.yaml --dry-run
  office: apply ~/records.yaml --wait
  office: get users
  office: set api-key '\${API_KEY}' --kind password --for-all
  office: set api-key '\${API_KEY}' --kind password --accept stand-in --for-all
  office: retry till
  office: retry till --accept unknown-app
  office: set release NOT-A-RELEASE --wait
  office: rollout
  office: apps fleet shop
  office: undo --wait
  office: unset app-motd --on north --wait --all
  clinic-7: apps list

  office: capacity
  office: capacity --max 4MiB
  office: capacity
  office: capacity --max 1KiB
  office: set quiet-hours always
  office: set kiosk_title Welcome --wait --all
  clinic-7: apps apply ~/kiosk.yaml
  wait for the apps of clinic-7
  office: set kiosk-title Open --wait
  office: get KIOSK_TITLE
  office: diagnose kiosk --on clinic-7
  office: diagnose shop --on clinic-7
  office: restart kiosk --on north --wait
  office: restart till --on clinic-7
  office: set quiet-hours "{closed day} 03:00-04:00" --on north --wait
  office: set kiosk-title Closed --wait
  office: rollout
  office: apps fleet kiosk
  office: status
  clinic-7: apps show kiosk
  office: retry kiosk --on clinic-7 --wait
  office: set kiosk-title Tried --try-on clinic-7 --bake 1s --promote --wait
  office: trial
  office: trial abort

  office: check ~/menu.yaml
  office: apps sign ~/menu.yaml --key ~/daily
  office: apps sign ~/menu.yaml --key ~/daily
  office: set app-menu --kind app --file ~/menu.yaml --on clinic-7 --dry-run
  office: apps upload ~/menu.yaml
  office: set app-menu --kind app --file ~/menu.yaml --on clinic-7 --wait
  office: apps upload ~/menu.yaml
  office: apps fleet menu
  clinic-7: apps show menu
  clinic-7: apps diff menu
  clinic-7: apps overwritten menu
  office: set quiet-hours 9pm-5am --on north --dry-run
  office: unset app-menu --on clinic-7 --wait

  office: apps new hello --in ~/new
  office: apps new hello --in ~/new
  office: check ~/new/hello.yaml
  office: apps deploy ~/cafe.yaml --key ~/daily
  office: apps deploy ~/cafe.yaml --key ~/daily --on clinic-7 --dry-run
  office: apps deploy ~/cafe.yaml --key ~/daily --on clinic-7 --message "Open the cafe"
  office: apps deploy ~/cafe.yaml --key ~/daily
  office: apps deploy ~/cafe-next.yaml --key ~/daily --try-on clinic-7 --bake 1s --promote
  office: apps fleet cafe
  office: apps deploy ~/cafe-broken.yaml --key ~/daily
  office: undo --wait
  office: history app-cafe
  office: invite {spare} spare --signer ~/daily.pub

  wait until no member is silent
  office: check ~/orders.yaml
  office: apps deploy ~/orders.yaml --key ~/daily --on clinic-7 --message "Take orders" --yes
  office: apps rollback orders
  office: apps deploy ~/orders-next.yaml --key ~/daily --message "A new form" --yes
  office: history orders
  office: apps fleet orders
  office: apps rollback orders --dry-run
  office: apps rollback orders --on clinic-7 --message "The form was wrong"
  office: apps rollback orders --to 1
  office: apps rollback app-orders
  office: apps logs orders
  office: unset orders --on clinic-7

  office: apps deploy ~/stock.yaml --key ~/daily --on clinic-7 --message "Count the stock" --yes
  office: apps deploy ~/stock-next.yaml --key ~/daily --message "A new list" --yes
  office: apps rollback stock --dry-run
  office: apps rollback stock
  office: apps fleet stock
  office: history stock
  office: undo --wait

  office: apps deploy ~/stock.yaml --key ~/daily --message "The first list again" --yes --accept stale-checkout
  office: history stock
  office: apps rollback stock --dry-run
  office: apps fleet stock
  office: releases

  office: apps rollback stock
  office: apps fleet stock
  office: version

  office: unset app-stock --on clinic-7 --dry-run
  office: unset app-stock --on clinic-7

  clinic-7: apps hold time
  wait for the hold of clinic-7
  office: apps resume time --on clinic-7
  office: apps resume till --on clinic-7
  office: set smtp-secret hunter2hunter2
  office: set banner North --on north
  office: revert {previous version} banner --on north
  office: revert 4 banner --on-all --dry-run
  office: history --steps

  office: run --on clinic-7 --key ~/daily -- true
  office: set api-address user:hunter2hunter2@tcp(db:3306)/shop
  office: take-over
`
  .trim()
  .split(/\s*\n\s*/);

const added = / \[(.*)\]$/;
export const steps: readonly string[] = lines.map((line) => line.replace(added, ''));
export const stepsOfToday: readonly string[] = lines.map((line) => line.replace(added, ' $1'));

/** The commands of the guide that no step has, each with the reason. */
export const notReplayed: { readonly [command: string]: string } = {
  machines: "the release's archive has no drawings",
  page: 'it serves until it is interrupted',
};
