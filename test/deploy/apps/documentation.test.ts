/** The worked examples of the documentation are valid definitions, and their files are rendered as shown. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { anchorTemplates, parseDefinitionFile, renderTemplate } from '../../../src/deploy/apps/index.ts';
import { effectiveValues } from '../../../src/deploy/apps/rules/index.ts';

const page = ['releasing', 'apps', 'reference/apps']
  .map((name) => readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), 'utf8'))
  .join('');
/** The complete definitions. Excerpts have no `app:` line. */
const examples = [...page.matchAll(/```yaml\n([\s\S]*?)```/g)]
  .map(([, text = '']) => text)
  .filter((text) => /^app: /m.test(text));

function definitionOf(app: string) {
  const text = examples.find((example) => example.includes(`app: ${app}\n`));
  const parsed = parseDefinitionFile(text ?? '');
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.definition;
}

function rendered(app: string, set: { readonly [name: string]: string }): unknown {
  const definition = definitionOf(app);
  const values = Object.fromEntries(Object.entries(set).map(([name, value]) => [name, { value }]));
  const { template } = definition.render[0] ?? { template: null };
  const result = renderTemplate(template ?? '', effectiveValues(definition, values));
  return result.ok ? result.value.text : result.reason.message;
}

describe('an example of the pages on apps', () => {
  it('the documentation has five valid definitions', () => {
    expect(examples.map((text) => parseDefinitionFile(anchorTemplates(text, '/')).ok)).toEqual([
      true,
      true,
      true,
      true,
      true,
    ]);
  });

  it('writes the nginx configuration, whatever the banner', () => {
    expect(rendered('nginx-site', {})).toContain('server "127.0.0.1:8080";');
    expect(rendered('nginx-site', {})).not.toContain('X-Banner');
    expect(rendered('nginx-site', { banner: 'kia "ora"; # \\' })).toContain(
      'add_header X-Banner "kia \\"ora\\"; # \\\\" always;',
    );
  });

  it('has a flag with a default and a command', () => {
    expect(definitionOf('new-form')).toMatchObject({
      params: [{ name: 'enabled', default_value: 'no' }],
      on_change: { command: ['/usr/local/bin/new-form', 'apply'], timeout_ms: 10_000 },
    });
  });
});
