/**
 * The JSON Schema of a definition's file, for editors. Its fields, types and bounds come from the parser's schema. Zod cannot see the
 * short forms that the parser expands in code, so they are added here. Rules about several fields are left to `check`.
 */
import * as z from 'zod';
import {
  commandField,
  confirmField,
  diagnoseField,
  durationField,
  sourceField,
} from './definition-fields.ts';
import { commandHelp, fieldHelp } from './definition-help.ts';
import { appStateFields, definitionSchemas, paramStateFields } from './definition-schema.ts';
import { architectures } from './rules/index.ts';

type Schema = z.core.JSONSchema.JSONSchema;

/** Written by `apps sign` and `apps show`: a file may have them, but nobody types them. */
const generatedFields = ['sources', ...appStateFields, ...paramStateFields.map((name) => `params.${name}`)];

// i[impl deploy.schema]
export function definitionJsonSchema(): Schema {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'An app of Grove',
    ...forEditors(convert(definitionSchemas.unsigned), []),
  };
}

function convert(parser: z.ZodType): Schema {
  const { $schema: _, ...schema } = z.toJSONSchema(parser, {
    target: 'draft-7',
    io: 'input',
    override: ({ zodSchema, jsonSchema }) => {
      const anyOf = writtenForms(zodSchema, { ...jsonSchema });
      if (anyOf === null) return;
      for (const key of Object.keys(jsonSchema)) delete jsonSchema[key];
      jsonSchema.anyOf = anyOf;
    },
  });
  return schema;
}

/** Null for a field that a file has only in its `full` form. */
function writtenForms(parser: unknown, full: Schema): Schema[] | null {
  const words: Schema = { type: 'array', items: { type: 'string' }, minItems: 1 };
  switch (parser) {
    case commandField:
      return [words, full];
    case confirmField:
      return [{ type: 'boolean' }, words, full];
    case diagnoseField:
      return [{ type: 'boolean' }, convert(commandField)];
    // The inner schema, which the refined copies of this field share.
    case durationField.out:
      return [{ type: 'string', pattern: '^\\s*[0-9.]' }, { const: 0 }];
    case sourceField: {
      const paths = Object.fromEntries(architectures.map((name) => [name, z.string().optional()]));
      return [{ type: 'string' }, convert(z.strictObject(paths))];
    }
    default:
      return null;
  }
}

/** Adds the hover texts, and what the reader of YAML allows: text without quotes, such as 8080, and an optional field without a value. */
function forEditors(schema: Schema, path: readonly string[]): Schema {
  const { properties, required = [], anyOf, items, additionalProperties: others } = schema;
  const inner = (part: unknown) => forEditors(part as Schema, path);
  const field = ([name, part]: [string, unknown]) => {
    const place = [...path, name];
    if (generatedFields.includes(place.join('.'))) return [name, { doNotSuggest: true }];
    const description = fieldHelp[place.join('.')] ?? commandHelp[name];
    const value = forEditors(part as Schema, place);
    return [
      name,
      { description, ...(required.includes(name) ? value : { anyOf: [value, { type: 'null' }] }) },
    ];
  };
  if ([schema.type].flat().includes('string') && !schema.enum && !schema.pattern)
    return { anyOf: [schema, { type: 'number' }, { type: 'boolean', doNotSuggest: true }] };
  return {
    ...schema,
    ...(properties && { properties: Object.fromEntries(Object.entries(properties).map(field)) }),
    ...(anyOf && { anyOf: anyOf.map(inner) }),
    ...(items && { items: inner(items) }),
    ...(typeof others === 'object' && { additionalProperties: inner(others) }),
  };
}
