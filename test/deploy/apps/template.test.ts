/** Rendered templates, checked by the real parsers of the file formats. */
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { templateOfFile } from '../../../src/deploy/apps/host/render-file.ts';
import { renderTemplate, templateProblem } from '../../../src/deploy/apps/index.ts';
import type { AppValues } from '../../../src/deploy/apps/rules/index.ts';

const hostile = [
  '$(touch /tmp/made)',
  '`id`',
  '"; rm -rf / #',
  "'; id; '",
  '\\',
  '\\"$HOME',
  'a\nb',
  'a\r\nb',
  'tab\there',
  '\u0007\u001b[31m',
  '\u0085\u2028',
  '\u202egnp.exe',
  '{{port}}{{{port}}}',
  '=value',
  ' leading and trailing ',
  '',
  '#comment',
  'x'.repeat(65_536),
];

function rendered(template: string, values: AppValues): string {
  const result = renderTemplate(template, values);
  if (!result.ok) throw new Error(`line ${result.reason.line}: ${result.reason.message}`);
  return result.value.text;
}

function refusal(template: string, values: AppValues): string {
  const result = renderTemplate(template, values);
  return result.ok ? 'rendered' : `${result.reason.kind} ${result.reason.line}: ${result.reason.message}`;
}

describe('a template', () => {
  it('inserts values, and prints a section only when its param has a value', () => {
    const template = [
      'listen {{port}};',
      '{{#tls-cert}}',
      'ssl_certificate {{ tls-cert | nginx }};',
      '{{/tls-cert}}',
      '{{^tls-cert}}',
      '# no TLS',
      '{{/tls-cert}}',
      '{{! never seen }}',
      '{{=<% %>=}}',
      'log "{{remote}}" <% port %>;',
      '',
    ].join('\n');
    expect(rendered(template, { port: '80', 'tls-cert': null })).toBe(
      'listen 80;\n# no TLS\nlog "{{remote}}" 80;\n',
    );
    expect(rendered(template, { port: '80', 'tls-cert': '/a b.pem' })).toBe(
      'listen 80;\nssl_certificate "/a b.pem";\nlog "{{remote}}" 80;\n',
    );
  });

  it('returns the names of the params that the text contains', () => {
    const result = renderTemplate('{{#a-a}}{{b-b}}{{/a-a}}{{^c-c}}{{d-d}}{{/c-c}}', {
      'a-a': '1',
      'b-b': '2',
      'c-c': '3',
      'd-d': '4',
    });
    expect(result).toEqual({
      ok: true,
      value: { text: '2', used: ['b-b'], named: expect.arrayContaining(['b-b']) },
    });
  });

  it.each([
    ['a\n{{pott}}', 'template 2: {{pott}}: the app has no param pott: did you mean port?'],
    ['{{#pott}}{{/pott}}', 'template 1: {{#pott}}: the app has no param pott: did you mean port?'],
    ['{{#port}}\n\n{{toString}}{{/port}}', 'template 3: {{toString}}: the app has no param toString'],
    ['{{constructor.name}}', 'template 1: {{constructor.name}}: the app has no param constructor.name'],
    ['{{.}}', 'template 1: {{.}} is a line of a list, and must stand between {{#name}} and {{/name}}'],
    ['\n{{> other}}', 'template 2: {{>other}}: one template cannot include another'],
    [
      '{{port | html}}',
      'template 1: {{port | html}}: after the bar comes one of shell, env, json, nginx, url, xml, dotenv, from-base64',
    ],
    [
      '{{port | toString}}',
      'template 1: {{port | toString}}: after the bar comes one of shell, env, json, nginx, url, xml, dotenv, from-base64',
    ],
    ['\n{{#port}}', 'template 2: the section of {{#port}} or {{^port}} has no end: {{/port}} is missing'],
    ['\n\n{{port', 'template 3: a tag has no end: the closing braces are missing, }}, or }}} after {{{'],
    ['{{/port}}', 'template 1: {{/port}} ends no section: {{#port}} or {{^port}} is missing before it'],
    [
      '{{=<%=}}',
      'template 1: other delimiters are written as two marks with a blank between them, such as {{=<% %>=}}',
    ],
    ['{{}}', 'template 1: {{}} names no param'],
    [
      '{{#port}}'.repeat(18) + '{{/port}}'.repeat(18),
      'template 1: {{#port}}: sections are nested more than 16 deep',
    ],
  ])('is refused with its line: %j', (template, expected) => {
    const refused = refusal(template, { port: '80' });
    expect(refused.replace(/\.? To keep the braces.*/, '')).toBe(expected);
    const problem = templateProblem(template, ['port']);
    expect(`${problem?.kind} ${problem?.line}: ${problem?.message}`).toBe(refused);
  });

  it('is refused where a value is missing, also in a part that other values leave out', () => {
    expect(refusal('x\n{{port}}', { port: null })).toBe(
      'value 2: {{port}}: port has no value: set one, or write {{#port}}…{{/port}} around what needs it',
    );
    expect(refusal('{{^port}}{{pott}}{{/port}}', { port: '80' })).toContain(
      'no param pott: did you mean port?',
    );
  });

  it.each(['{{ $labels.instance }}', '{{ item | upper }}', '{{#each items}}', '{{.Name}}'])(
    'is told how to keep the braces of another program: %s',
    (foreign) => {
      expect(refusal(foreign, { port: '80' })).toContain('begin the template with {{=<% %>=}}');
      expect(rendered(`{{=<% %>=}}\n${foreign} <% port %>`, { port: '80' })).toBe(`${foreign} 80`);
    },
  );

  it('can ask for CRLF, which leaves the line breaks between the quotes of a helper alone', () => {
    expect(rendered('{{%crlf}}\n[main]\r\n{{{pem}}}\n{{pem | shell}}\n', { pem: 'a\nb' })).toBe(
      "[main]\r\na\r\nb\r\n'a\nb'\r\n",
    );
    expect(refusal('\n{{%crlf}}', {})).toBe(
      'template 2: {{%crlf}} must stand at the very beginning of the template',
    );
  });

  it.each([
    [null, 'a\nb\n'],
    ['old\n', 'a\nb\n'],
    ['old\r\n', 'a\r\nb\r\n'],
    ['\ufeffold\r\n', '\ufeffa\r\nb\r\n'],
  ])(
    'keeps the CRLF and the byte order mark of its file only for a target that has them: %j',
    (target, text) => {
      const found = target === null ? null : Buffer.from(target);
      expect(templateOfFile(Buffer.from('\ufeffa\r\nb\r\n'), found)).toEqual({ ok: true, text });
    },
  );

  it('cannot make a file larger than the bound', () => {
    const value = 'x'.repeat(65_536);
    expect(refusal('{{port}}'.repeat(1_000), { port: value })).toContain('more than 8650752 bytes');
  });

  // g[verify capacity.bounds]
  it('can make one file of values that fill the highest capacity', () => {
    expect(rendered('{{port}}'.repeat(128), { port: 'x'.repeat(65_536) }).length).toBe(8 * 1_048_576);
  });

  it('never reads a value as a template', () => {
    expect(rendered('{{port}} {{{port}}}', { port: '{{other}}', other: 'secret' })).toBe(
      '{{other}} {{other}}',
    );
  });
});

describe('a value in a file', () => {
  it.each(['a\nb', 'a\rb', 'a\0b', '\u001b[2J', 'a\u0085b', 'a\u2028b', '\t', '\u007f'])(
    'that would break its line is refused without being shown: %j',
    (value) => {
      const message = refusal('motd {{motd}}', { motd: value });
      expect(message).toContain('the value of motd has a line break or a control character');
      expect(message).not.toContain(value);
      expect(rendered('motd {{{motd}}}', { motd: value })).toBe(`motd ${value}`);
    },
  );

  it('inserts other values unchanged', () => {
    for (const value of ['<b> & "q"', "it's", '$HOME', 'kia ora \u202e']) {
      expect(rendered('{{motd}}', { motd: value })).toBe(value);
    }
  });

  const texts = fc.oneof(fc.constantFrom(...hostile), fc.string({ unit: 'binary', maxLength: 60 }));

  it('quotes any value as a single shell word', async () => {
    const read = (value: string): string =>
      execFileSync('/bin/sh', {
        input: rendered('set -- {{v-v | shell}}; printf %s "$1$2"', { 'v-v': value }),
      }).toString();
    await fc.assert(
      fc.property(
        texts.filter((value) => !value.includes('\0')),
        (value) => {
          expect(read(value)).toBe(value);
        },
      ),
      { numRuns: 60 },
    );
    expect(refusal('{{v-v | shell}}', { 'v-v': 'a\0b' })).toContain('has a NUL');
  });

  it('is one variable of an environment file, or refused', async () => {
    await fc.assert(
      fc.property(texts, (value) => {
        const result = renderTemplate('A=1\nVALUE={{v-v | env}}\nB=2\n', { 'v-v': value });
        // biome-ignore lint/suspicious/noControlCharactersInRegex: what must not be let through
        const breaks = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/.test(value);
        expect(result.ok).toBe(!breaks);
        if (!result.ok) return;
        const script = `${result.value.text}printf %s "$A$B$VALUE"`;
        expect(execFileSync('/bin/sh', { input: script }).toString()).toBe(`12${value}`);
        expect(result.value.text.split('\n')).toHaveLength(4);
      }),
      { numRuns: 60 },
    );
  });

  it('is a string of JSON and of YAML, on one line', async () => {
    await fc.assert(
      fc.property(texts, (value) => {
        const text = rendered('{"a": {{v-v | json}}}', { 'v-v': value });
        expect(JSON.parse(text)).toEqual({ a: value });
        expect(parseYaml(text)).toEqual({ a: value });
        expect(text).not.toMatch(/[\n\r\u2028\u2029\u0085]/);
      }),
    );
  });

  it('is one parameter of nginx, or refused', () => {
    const nginx = (value: string): string => refusalOr('{{v-v | nginx}}', value);
    expect(nginx('a b;{}"\\')).toBe('"a b;{}\\"\\\\"');
    expect(nginx('$host')).toContain('has a $');
    expect(nginx('a\nb')).toContain('line break');
  });
});

function refusalOr(template: string, value: string): string {
  const result = renderTemplate(template, { 'v-v': value });
  return result.ok ? result.value.text : result.reason.message;
}
