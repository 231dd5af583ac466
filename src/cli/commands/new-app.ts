/** `apps new`: writes a first definition, or copies a recipe, with the schema for editors. It needs no node. */
import { lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Command } from 'commander';
import { expandHome, writeReason } from '../../files/index.ts';
import { packageRoot, packageVersion } from '../../operator/index.ts';
import { isName, nameRule, paramOfApp, unprefixedName } from '../../protocol/index.ts';
import { withHint } from '../../text/index.ts';
import type { CommandContext } from '../context.ts';
import { usageError } from '../exit.ts';
import { type Run, withExamples } from '../help.ts';
import { safe, showNotes } from '../output.ts';
import { refusal } from '../signed-files.ts';

interface NewOptions {
  readonly from?: string;
  readonly in?: string;
}

export function addNewCommand(apps: Command, run: Run): void {
  const command = apps
    .command('new')
    .description('write the definition of a small service to begin with, or copy a recipe')
    .argument('<name>', 'letters, digits and hyphens')
    .option('--from <recipe>', 'copy this recipe, such as nginx')
    .option('--in <dir>', 'write into this directory (default: the current one)');
  withExamples(command, 'shop', 'proxy --from nginx --in apps').action(run(newApp));
}

// i[impl deploy.new]
async function newApp({ io, output }: CommandContext, typed: string, options: NewOptions): Promise<void> {
  const { definitionJsonSchema } = await import('../../apps/index.ts');
  const { from } = options;
  const app = appNamed(typed);
  const at = (path: string) => join(expandHome(options.in ?? '.', io.env), path);
  const text = from === undefined ? firstDefinition(app) : recipeFor(app, from);
  const file = at(`${app}.yaml`);
  if (isTaken(file)) throw refusal(`${file} exists already, and nothing was written: choose another name`);
  // The file name includes Grove's release, so an existing schema never needs overwriting.
  const schema = `.grove/app-${packageVersion()}.schema.json`;
  const files = new Map<string, string>();
  if (!isTaken(at(schema))) files.set(at(schema), `${JSON.stringify(definitionJsonSchema(), null, 2)}\n`);
  const notes = [];
  if (from !== undefined) notes.push(`the first lines of ${file} say what the recipe needs`);
  else if (isTaken(at(app)))
    notes.push(`${at(app)} stays as it is: fit ExecStart and confirm in ${file} to it`);
  else files.set(at(`${app}/index.html`), `<h1>Hello from ${app}</h1>\n`);
  files.set(file, `# yaml-language-server: $schema=./${schema}\n${text}`);
  for (const [path, content] of files) {
    create(path, content);
    output.line(`wrote ${safe(path, path.length)}`);
  }
  showNotes(output, notes);
  output.line(`next: seedling-ctl apps deploy ${safe(file, file.length)} --on GROUP`);
  output.line('to try it on one site of the group first, add --try-on MEMBER --promote');
  output.result({ app, file, written: [...files.keys()], notes });
}

function appNamed(typed: string): string {
  if (typed.includes('/')) throw usageError(`${typed} is a path: give a name, and the directory with --in`);
  const app = unprefixedName(typed.replace(/\.ya?ml$/i, ''));
  if (!isName(app)) throw usageError(`the name of an app must be ${nameRule}`);
  if (!isName(paramOfApp(app))) throw usageError(`the name is too long for the param ${paramOfApp(app)}`);
  return app;
}

/** A link counts, also when it leads nowhere. */
function isTaken(path: string): boolean {
  return writing(path, () => lstatSync(path, { throwIfNoEntry: false }) !== undefined);
}

function create(path: string, content: string): void {
  writing(path, () => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { flag: 'wx' });
  });
}

function writing<Result>(path: string, work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    throw refusal(`${path} cannot be written: ${writeReason(cause)}`, { cause });
  }
}

function recipeFor(app: string, typed: string): string {
  const directory = join(packageRoot(), 'docs/recipes');
  const recipes = readdirSync(directory).flatMap((name) =>
    name.endsWith('.yaml') ? basename(name, '.yaml') : [],
  );
  const recipe = typed.toLowerCase().replace(/\.yaml$/, '');
  if (!recipes.includes(recipe))
    throw usageError(
      `${withHint(`${typed} is no recipe`, recipe, recipes)}\nThere are ${recipes.join(', ')}`,
    );
  return readFileSync(join(directory, `${recipe}.yaml`), 'utf8')
    .replace(/^app: .*$/m, `app: ${app}`)
    .replace(`apps apply ${recipe}.yaml`, `apps apply ${app}.yaml`);
}

function firstDefinition(app: string): string {
  return `# A small web service. Put your own program into ${app}/, and change packages, ExecStart and confirm.
app: ${app}
user: root                # writes the files; the unit says who runs the service
packages: [python3]       # from Debian, where it is missing
render:
  - source: ${app}/
    target: /srv/${app}/
    # The directory travels with the app, and every member can read it. Patterns are those of .gitignore.
    exclude: [.git, __pycache__]
    # If the service has data in its directory, it needs owner and keep, and perhaps migrate below:
    # owner: www-data       # may write there
    # keep: [/data/]        # no release, repair or undo touches it
  - target: /etc/systemd/system/${app}.service
    template: |
      [Unit]
      Description=${app}

      [Service]
      User=www-data
      WorkingDirectory=/srv/${app}
      # Without --bind, other machines can reach it too.
      ExecStart=/usr/bin/python3 -m http.server 8000 --bind 127.0.0.1
      Restart=on-failure
      RestartSec=2

      [Install]
      WantedBy=multi-user.target
# Runs before the restart. It must be safe to repeat, and no undo takes it back:
# migrate: {command: [python3, migrate.py], working_directory: /srv/${app}, user: www-data}
restart: {unit: ${app}.service, enable: true}
# The health check: a change that fails it is undone. Ask for something that only this app can answer.
confirm:
  http: http://127.0.0.1:8000/index.html
  for: 5s                 # it must pass this long, while the unit stays up
  within: 30s
  every: 1m               # and it is repeated between changes
tell_leader: true         # the leader sees why a step failed
diagnose: true            # the leader may ask for the unit's state and log
`;
}
