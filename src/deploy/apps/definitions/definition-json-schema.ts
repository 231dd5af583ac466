/**
 * The JSON Schema of a definition's file, for editors. Its fields, types and bounds come from the parser's
 * schema. Zod cannot see the short forms that the parser expands in code, so they are added here. Rules about
 * several fields are left to `check`.
 */
import * as z from 'zod';
import { appStateFields, architectures, paramStateFields } from '../rules/index.ts';
import { commandHelp, fieldHelp } from './definition-help.ts';
import {
  commandField,
  confirmField,
  definitionSchemas,
  diagnoseField,
  durationField,
  fileCheckField,
  migrateField,
  sourceField,
} from './definition-schema.ts';

type Schema = z.core.JSONSchema.JSONSchema;

/** Written by `apps sign` and `apps show`: a file may have them, but nobody types them. */
const generatedFields = ['sources', ...appStateFields, ...paramStateFields.map((name) => `params.${name}`)];

export function definitionJsonSchema(): Schema {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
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
    case migrateField:
      return [words, full];
    case fileCheckField: {
      const { user: _, ...properties } = full.properties ?? {};
      return [words, { ...full, properties }];
    }
    case confirmField:
      return [{ type: 'boolean' }, words, full];
    case diagnoseField:
      return [{ type: 'boolean' }, convert(commandField)];
    // The inner schema, which the refined copies of this field share.
    case durationField.out:
      return [
        { type: 'string', pattern: '^\\s*[0-9.]' },
        { type: 'integer', minimum: 0, maximum: 0 },
      ];
    case sourceField: {
      const paths = Object.fromEntries(architectures.map((name) => [name, z.string().optional()]));
      return [{ type: 'string' }, convert(z.strictObject(paths))];
    }
    default:
      return null;
  }
}

/**
 * Adds the hover texts, and what the reader of YAML allows: text without quotes, such as 8080, and an
 * optional field without a value.
 */
function forEditors({ anyOf, ...schema }: Schema, path: readonly string[]): Schema {
  const { properties, required = [], items, additionalProperties: others } = schema;
  const inner = (part: unknown) => forEditors(part as Schema, path);
  if (anyOf !== undefined) return { ...schema, ...either(anyOf.map(inner)) };
  const field = ([name, part]: [string, unknown]) => {
    const place = [...path, name];
    if (generatedFields.includes(place.join('.'))) return [name, { doNotSuggest: true }];
    const description = fieldHelp[place.join('.')] ?? commandHelp[name];
    const value = forEditors(part as Schema, place);
    return [name, { description, ...(required.includes(name) ? value : either([value, { type: 'null' }])) }];
  };
  if (typesOf(schema).includes('string') && !schema.enum && !schema.pattern)
    return either([schema, { type: 'number' }, { type: 'boolean' }]);
  return {
    ...schema,
    ...(properties && { properties: Object.fromEntries(Object.entries(properties).map(field)) }),
    ...(items && { items: inner(items) }),
    ...(typeof others === 'object' && { additionalProperties: inner(others) }),
  };
}

/**
 * Merges forms of different types into one schema, which works because a keyword applies only to its own
 * type. With `anyOf`, an editor reports a misspelt field of a map as a wrong type.
 */
function either(forms: readonly Schema[]): Schema {
  const type = [...new Set(forms.flatMap(typesOf))];
  const merged = Object.assign({}, ...forms, { type });
  return merged.enum && type.includes('null')
    ? { ...merged, enum: [...new Set([...merged.enum, null])] }
    : merged;
}

function typesOf({ type }: Schema): readonly string[] {
  return [type ?? []].flat();
}
