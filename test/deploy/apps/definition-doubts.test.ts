/** Definitions as people write them after other tools: scalars, names, and parts that stay unfilled. */
import { expect, it } from 'vitest';
import { parseDefinitionFile, renderTemplate } from '../../../src/deploy/apps/index.ts';
import { appValueProblem } from '../../../src/deploy/apps/rules/index.ts';
import { describeProblems } from '../../../src/support/text/yaml/index.ts';

const head = 'app: web\nparams:\n  - {name: version}\n  - {name: debug, default_value: "false"}\n';

function read(text: string) {
  const file = parseDefinitionFile(text);
  if (!file.ok) throw new Error(describeProblems(file.problems, null));
  return file;
}

const inTemplate = (...lines: string[]) =>
  `render:\n  - target: /a\n    template: |\n${lines.map((line) => `      ${line}\n`).join('')}`;

it('takes scalars as they were typed, and converts names wherever they stand', () => {
  const { definition } = read(`app: node_exporter
params:
  - {name: ntp_server, default_value: 1.10}
  - {name: PORT, default_value: False, required: true}
follow: {ntp_server: NTP_SERVER, PORT: member.label}
on_change: {command: [sleep, 5, .inf], timeout_ms: 500}
render: [{target: /a, mode: 0644, template: "{{ ntp_server }} {{ntp-server}}"}]
`);
  expect(definition).toMatchObject({
    name: 'node-exporter',
    params: [
      { name: 'PORT', default_value: 'False', required: true },
      { name: 'ntp-server', default_value: '1.10' },
    ],
    follow: { 'ntp-server': 'ntp-server', PORT: 'member.label' },
    on_change: { command: ['sleep', '5', '.inf'], timeout_ms: 500 },
    render: [{ mode: '0644' }],
  });
  const template = definition.render[0]?.template ?? '';
  expect(renderTemplate(template, { 'ntp-server': 'a' })).toMatchObject({ value: { text: 'a a' } });
});

it.each([
  ['params: [{name: a_b}, {name: a-b}]', 'is there already'],
  ['params: [{name: a_b}]\nfollow: {a_b: one, a-b: two}', 'is no param of this app'],
  ['params: [{name: site}]\nfollow: {site: member.lable}', 'follow.site must be'],
])('a converted name hides no mistake: %j', (text, words) => {
  expect(() => read(`app: web\n${text}`)).toThrow(words);
});

it('every param may have the empty default', () => {
  const { definition } = read(
    'app: web\nparams: [{name: key, kind: password, default_value: ""}, {name: port, pattern: "[0-9]+", default_value: ""}]',
  );
  expect(definition.params.map(({ default_value }) => default_value)).toEqual(['', '']);
  // The helper judges every value that an app runs with, its defaults included.
  expect(definition.params.map((param) => appValueProblem(param, ''))).toEqual([null, null]);
});

it.each([
  [
    'on_change:\n  - sh\n  - -c\n  - get {{ version }}',
    /^line 8: on_change: \{\{ version \}\} stays.*"\$PARAM_VERSION"/,
  ],
  ['confirm: [curl, "localhost/{{version}}"]', /^line 5: confirm: .*PARAM_VERSION/],
  [
    'render:\n  - template: x\n    target: /etc/{{daemon}}.conf',
    /^line 7: render\[0\].target: \{\{daemon\}\}.*path out/,
  ],
  [
    '  - name: addr\n    default_value: "a/{{version}}"',
    /^line 6: params\[2\].default_value: \{\{version\}\}/,
  ],
  ['prepare: [sh, -c, "get $PARAM_VERSION"]', /^line 5: prepare: \$PARAM_VERSION is empty.*on_change/],
  ['prepare: [get, "$PARAM_VERSION"]', /^line 5: prepare: \$PARAM_VERSION is empty.*on_change/],
  ['check: [sh, -c, "get $PARAM_VERSOIN"]', /^line 5: check: .*did you mean \$PARAM_VERSION/],
  ['check: [get, "$PARAM_VERSION"]', /^line 5: check: no shell reads/],
  [
    inTemplate('a', '{% if debug %}', 'b', '{% endif %}'),
    /^line 9: .*\{% if debug %\} is Jinja.*\{\{#debug\?\}\}/,
  ],
  [inTemplate('{{=<% %>=}}', '{%- for one in version %}'), /^line 9: .*is Jinja.*\{\{#version\}\}/],
  [inTemplate('a', '{{#debug}}b{{/debug}}'), /^line 9: .*also for false: write \{\{#debug\?\}\}/],
  [
    'render: [{target: /a, template: x, check: [nginx, -t]}]',
    /^line 5: render\[0\].check: does not name \{\{file\}\}/,
  ],
  ['render: [{target: /a, template: x, check: [sh, -c, "grep $PARAM_VERSION /a"]}]', /tests the old file/],
  ['render: [{target: /a, template: x, check: [visudo, -cf, "%s"]}]', /%s stays.*write \{\{file\}\}/],
  ['check: [sh, -c, "sshd -t -f %s"]', /^line 5: check: %s stays.*write the path/],
])('warns with the line and what to write: %j', (text, words) => {
  const warnings = read(head + text).warnings.map((doubt) => describeProblems([doubt], null));
  expect(warnings).toEqual([expect.stringMatching(words)]);
});

it.each([
  `confirm: [docker, inspect, -f, "{{range .Mounts}}{{.Name}}{{end}}", web]`,
  'render: [{target: /a, template: x, check: [nginx, -t, -c, "{{file}}"]}]',
  'render: [{target: /a, template: x, check: [stat, -c, "%s", "{{file}}"]}]',
  'render: [{target: /a, template: x, check: [sh, -c, "test $PARAM_VERSION -gt 1"]}]',
  'on_change: [sh, -c, "echo $PARAM_VERSION"]',
  inTemplate(
    '{{#debug}}debug={{debug}}{{/debug}}{{^debug}}none{{/debug}}{{#version}}v{{/version}}{{#debug?}}d{{/debug?}}',
  ),
  inTemplate('printf "{%s}" $#'),
  inTemplate('{{=<% %>=}}', '{% if other %}{{ other }}{% endif %}'),
])('has no doubt of %j', (text) => {
  expect(read(head + text).warnings).toEqual([]);
});
