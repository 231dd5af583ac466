/** Finds the parts of a valid template that will probably not be written as their author meant. */
import { nameInFile } from '../../../node/protocol/index.ts';
import type { AppParam } from '../rules/app-types.ts';
import { falseFlag, trueFlag } from './template.ts';
import {
  bracesHint,
  everyPart,
  lineAt,
  shownInProblem,
  type Template,
  type TemplateSection,
} from './template-syntax.ts';

interface TemplateDoubt {
  /** Of the template, from 1. */
  readonly line: number;
  readonly message: string;
}

/**
 * A statement or a comment of Jinja. The lengths are bounded, so that a search takes time in proportion to
 * the text.
 */
export const jinjaBlock =
  /\{%[-+]?\s{0,9}(?:end)?(?:if|elif|else|for|set|include|import|from|extends|block|macro|raw|filter|with|unless)\b[^%]{0,200}(?:%\})?|\{#-? [^\n]{0,200}#\}/g;

export function templateDoubts(template: Template, params: readonly AppParam[]): readonly TemplateDoubt[] {
  const looksLikeFlag = ({ reads, name }: TemplateSection) =>
    reads === 'param' && params.some((param) => param.name === name && isFlagParam(param));
  return [
    ...jinjaDoubts(template, params),
    ...[...template.conditions].filter(looksLikeFlag).map((section) => switchDoubt(template, section)),
  ];
}

export function switchDoubt(
  { source }: Template,
  { at, shown, written, isInverted }: TemplateSection,
): TemplateDoubt {
  const flag = `{{${isInverted ? '^' : '#'}${shownInProblem(written)}?}}…{{/${shownInProblem(written)}?}}`;
  const effect = isInverted ? 'is left out' : 'appears';
  return {
    line: lineAt(source, at),
    message: `${shown} ${effect} for every value, also for false: write ${flag}`,
  };
}

function isFlagParam({ default_value, pattern = '' }: AppParam): boolean {
  const words = pattern.replace(/^[\^(?:]+|[)$]+$/g, '').split('|');
  const isFlag = (word: string) => trueFlag.test(word) || falseFlag.test(word);
  return (/^\D/.test(default_value ?? '') && isFlag(default_value ?? '')) || words.every(isFlag);
}

/** Only the first block is named, because `{% else %}` and `{% endif %}` follow from it. */
function jinjaDoubts({ source, parts }: Template, params: readonly AppParam[]): readonly TemplateDoubt[] {
  const namesParam = (block: string) =>
    block.split(/[^\w-]+/).some((word) => params.some(({ name }) => name === nameInFile(word)));
  // Other delimiters say that the braces are meant for another program.
  const hasOwnDelimiters = source.includes('{{=');
  const blocks = everyPart(parts).flatMap((part) =>
    part.is === 'text'
      ? [...part.text.matchAll(jinjaBlock)].map(([block]) => ({ block, from: part.at }))
      : [],
  );
  return blocks
    .filter(({ block }) => !hasOwnDelimiters || namesParam(block))
    .slice(0, 1)
    .map(({ block, from }) => ({
      line: lineAt(source, source.indexOf(block, from)),
      message: `${shownInProblem(block)} is Jinja, and is written into the file as it stands: write ${inPlaceOf(block)}${hasOwnDelimiters ? '' : `. ${bracesHint}`}`,
    }));
}

function inPlaceOf(block: string): string {
  if (block.startsWith('{#')) return '{{! a comment }}';
  const [, list] = /\bfor\b.*\bin\s+([\w-]+)/.exec(block) ?? [];
  if (list !== undefined) return `{{#${list}}}…{{.}}…{{/${list}}}, or {{.field}} in it for a list of records`;
  const [, name = 'name'] = /\bif\s+(?:not\s+)?([\w-]+)/.exec(block) ?? [];
  return `{{#${name}}}…{{/${name}}} for a param with a value, {{#${name}?}} for one that is true, and {{^${name}}} or {{^${name}?}} for the other branch`;
}
