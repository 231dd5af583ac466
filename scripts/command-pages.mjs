/** Manual pages and completions for bash, zsh and fish, made from what commander knows about a program. */

/**
 * @typedef {import('commander').Command} Command
 * @typedef {{ readonly word: string, readonly text: string }} Choice
 * @typedef {{ readonly path: string, readonly commands: readonly Choice[], readonly options: readonly
 *   Choice[], readonly takesNames: boolean }} Place
 */

/** Options of this kind of argument are completed with names of files. */
const filePlaceholder = /^[<[](?:file|dir|path)\b/;
/**
 * These are completed with what `PROGRAM __complete WORDS…` prints: names that only the running node knows.
 */
const namePlaceholder = /^[<[]?(?:param|app_param|app|member|group|key|role)\b/;

/**
 * The manual page of a program in roff's man macros, with every command, option and example.
 *
 * @param {Command} program
 * @param {{ readonly section: number, readonly version: string, readonly seeAlso: readonly string[] }} about
 */
export function manualPage(program, { section, version, seeAlso }) {
  const name = program.name();
  // The commands below `grove` are longer spellings of others.
  const commands = everyCommand(program)
    .slice(1)
    .filter(({ path }) => !/^grove(?: |$)/.test(path));
  const lines = [
    `.TH ${name.toUpperCase()} ${section} "" "Grove ${roff(version)}" "Grove"`,
    '.SH NAME',
    `${roff(name)} \\- ${roff(program.description().replace(/\.$/, ''))}`,
    '.SH SYNOPSIS',
    `.B ${roff(name)}`,
    roff(program.usage()),
    '.SH OPTIONS',
    ...optionLines(program),
    ...(commands.length === 0 ? [] : ['.SH COMMANDS']),
    ...commands.flatMap(({ command, path }) => [
      `.SS "${roff(`${path} ${command.usage()}`.replaceAll('"', "'"))}"`,
      roff(command.description()),
      ...optionLines(command),
      ...exampleLines(command),
    ]),
    ...titled('.SH NOTES', exampleLines(program)),
    '.SH SEE ALSO',
    roff(seeAlso.join(', ')),
  ];
  return `${lines.join('\n')}\n`;
}

/** @param {Command} program */
export function bashCompletion(program) {
  const name = program.name();
  const own = `_${name.replaceAll('-', '_')}`;
  const places = placesOf(program);
  const words = (/** @type {Place} */ { commands, options }) =>
    [...commands, ...options].map(({ word }) => word).join(' ');
  const nameOptions = optionsLike(program, namePlaceholder);
  const ifNames = onlyWithNames(places);
  return `# Completion of ${name} for bash.
${own}() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD - 1]} path='' word words=''
  local -i at
  COMPREPLY=()
  case $previous in
    ${alternatives(fileOptions(program))}) return ;;
${ifNames(`    ${alternatives(nameOptions)}) ${own}_names; return ;;\n`)}    ${alternatives(optionsWithValue(program))}) return ;;
  esac
  for ((at = 1; at < COMP_CWORD; at++)); do
    word=\${COMP_WORDS[at]}
    case $word in
      ${alternatives(optionsWithValue(program))}) at+=1; continue ;;
      -*) continue ;;
    esac
    case "\${path:+$path }$word" in
      ${alternatives(places.slice(1).map(({ path }) => path))}) path="\${path:+$path }$word" ;;
    esac
  done
${ifNames(`  case $path in
    ${alternatives(placesWithNames(places))}) [[ $current == -* ]] || { ${own}_names; return; } ;;
  esac\n`)}  case $path in
${places.map((place) => `    ${quoted(place.path)}) words=${quoted(words(place))} ;;`).join('\n')}
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
${ifNames(bashNames(own))}complete -o default -F ${own} ${name}
`;
}

/**
 * Names are data of the grove, so they never pass through `compgen -W`, which would expand them.
 *
 * @param {string} own
 */
function bashNames(own) {
  return `${own}_names() {
  local -a before=()
  local typed=\${COMP_WORDS[COMP_CWORD]} glue='' quote='' start='' word name
  # Bash cuts words at : and =, as in --host 192.0.2.7:7891.
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ \${#before[@]} -gt 0 && ( -n $glue || $word =~ ^[:=]+$ ) ]]; then before[-1]+=$word; else before+=("$word"); fi
    if [[ $word =~ ^[:=]+$ ]]; then glue=yes; else glue=''; fi
  done
  if [[ $typed == [\\"\\']* ]]; then quote=\${typed:0:1} typed=\${typed:1}; else typed=\${typed//\\\\/}; fi
  if [[ $previous == --try-on && $typed == *,* ]]; then start=\${typed%,*},; fi
  while IFS= read -r name; do
    name=$start$name
    [[ $name == "$typed"* ]] || continue
    if [[ -z $quote ]]; then
      [[ $name =~ ^[[:alnum:],._-]+$ ]] || printf -v name %q "$name"
    elif [[ $name == *[\\"\\'\\$\\\`\\\\!]* ]]; then
      continue
    fi
    COMPREPLY+=("$name")
  done < <("\${COMP_WORDS[0]/#\\~/$HOME}" __complete "\${before[@]}" 2>/dev/null)
}
`;
}

/**
 * Returns a function that drops text from the scripts of programs whose commands take no names.
 *
 * @param {readonly Place[]} places
 */
function onlyWithNames(places) {
  return (/** @type {string} */ text) => (placesWithNames(places).length === 0 ? '' : text);
}

/** @param {Command} program */
export function zshCompletion(program) {
  const name = program.name();
  const places = placesOf(program);
  const list = (/** @type {readonly Choice[]} */ choices) =>
    choices.map(({ word, text }) => quoted(`${word.replaceAll(':', '\\:')}:${text}`)).join(' ');
  const names = `names=(\${(f)"$(\${(Q)words[1]} __complete "\${(@Q)words[2,CURRENT-1]}" 2>/dev/null)"})`;
  const ifNames = onlyWithNames(places);
  return `#compdef ${name}
# Completion of ${name} for zsh.
local place='' word
local -i at
local -a commands options names
case \${words[CURRENT - 1]} in
  ${alternatives(fileOptions(program))}) _files; return ;;
${ifNames(`  ${alternatives(optionsLike(program, namePlaceholder))})
    [[ \${words[CURRENT - 1]} == --try-on ]] && compset -P '*,'
    ${names}
    compadd -a names
    return ;;\n`)}  ${alternatives(optionsWithValue(program))}) return ;;
esac
for ((at = 2; at < CURRENT; at++)); do
  word=\${words[at]}
  case $word in
    ${alternatives(optionsWithValue(program))}) ((at++)); continue ;;
    -*) continue ;;
  esac
  case "\${place:+$place }$word" in
    ${alternatives(places.slice(1).map(({ path }) => path))}) place="\${place:+$place }$word" ;;
  esac
done
case $place in
${places
  .map(
    ({ path, commands, options }) =>
      `  ${quoted(path)}) commands=(${list(commands)}); options=(${list(options)}) ;;`,
  )
  .join('\n')}
esac
if [[ \${words[CURRENT]} == -* ]]; then
  _describe -o option options
elif (( \${#commands} )); then
  _describe command commands
else
${ifNames(`  case $place in
    ${alternatives(placesWithNames(places))}) ${names} ;;
  esac\n`)}  if (( \${#names} )); then compadd -a names; else _files; fi
fi
`;
}

/** @param {Command} program */
export function fishCompletion(program) {
  const name = program.name();
  const own = `__${name.replaceAll('-', '_')}_place`;
  const places = placesOf(program);
  const fishQuoted = (/** @type {string} */ text) =>
    `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
  const caseWords = (/** @type {readonly string[]} */ list) =>
    list.length === 0 ? "''" : list.map(fishQuoted).join(' ');
  const files = new Set(fileOptions(program));
  const valued = new Set(optionsWithValue(program));
  const named = new Set(optionsLike(program, namePlaceholder));
  const names = `-a '(${own}_names)'`;
  const lines = places.flatMap(({ path, commands, options, takesNames }) => {
    const condition = `-n ${fishQuoted(`test "$(${own})" = "${path}"`)}`;
    return [
      ...(takesNames ? [`complete -c ${name} -f ${condition} ${names}`] : []),
      ...commands.map(
        ({ word, text }) => `complete -c ${name} -f ${condition} -a ${word} -d ${fishQuoted(text)}`,
      ),
      ...options.map(({ word, text }) => {
        const argument = files.has(word)
          ? '-r -F '
          : named.has(word)
            ? `-x ${names} `
            : valued.has(word)
              ? '-x '
              : '';
        return `complete -c ${name} ${condition} -l ${word.slice(2)} ${argument}-d ${fishQuoted(text)}`;
      }),
    ];
  });
  return `# Completion of ${name} for fish.
function ${own}
  set -l place
  set -l skips no
  for word in (commandline -opc)[2..]
    if test $skips = yes
      set skips no
      continue
    end
    switch $word
      case ${caseWords([...valued])}
        set skips yes
        continue
      case '-*'
        continue
    end
    switch (string join ' ' $place $word)
      case ${caseWords(places.slice(1).map(({ path }) => path))}
        set -a place $word
    end
  end
  string join ' ' -- $place
end
${onlyWithNames(places)(`function ${own}_names
  set -l before (commandline -opc)
  $before[1] __complete $before[2..] 2>/dev/null
end\n`)}${lines.join('\n')}
`;
}

/**
 * A program and all commands below it, each with the words that lead to it.
 *
 * @param {Command} command
 * @param {string} path
 * @returns {readonly { readonly command: Command, readonly path: string }[]}
 */
function everyCommand(command, path = '') {
  return [
    { command, path },
    ...command.commands.flatMap((one) => everyCommand(one, `${path} ${one.name()}`.trim())),
  ];
}

/**
 * What can follow each command: its own commands and options, and the options of the program.
 *
 * @param {Command} program
 * @returns {readonly Place[]}
 */
function placesOf(program) {
  return everyCommand(program).map(({ command, path }) => ({
    path,
    commands: command.commands.map((one) => ({ word: one.name(), text: firstSentence(one.description()) })),
    takesNames: command.registeredArguments.some((argument) => namePlaceholder.test(argument.name())),
    options: [
      ...[...new Set([...command.options, ...program.options])].flatMap(({ long, description }) =>
        long ? [{ word: long, text: firstSentence(description) }] : [],
      ),
      { word: '--help', text: 'what it does, with an example' },
    ],
  }));
}

/** @param {Command} program */
function allOptions(program) {
  return everyCommand(program).flatMap(({ command }) => command.options);
}

/** @param {Command} program */
function optionsWithValue(program) {
  return wordsOf(allOptions(program).filter(({ required }) => required));
}

/** @param {Command} program */
function fileOptions(program) {
  return optionsLike(program, filePlaceholder);
}

/**
 * @param {Command} program
 * @param {RegExp} placeholder
 */
function optionsLike(program, placeholder) {
  return wordsOf(allOptions(program).filter(({ flags }) => placeholder.test(flags.replace(/^[^<[]*/, ''))));
}

/**
 * The commands with an argument that is a name.
 *
 * @param {readonly Place[]} places
 */
function placesWithNames(places) {
  return places.flatMap(({ path, takesNames }) => (takesNames ? [path] : []));
}

/** @param {readonly import('commander').Option[]} options */
function wordsOf(options) {
  return [...new Set(options.flatMap(({ long }) => long ?? []))];
}

/** @param {string} text */
function firstSentence(text) {
  return text.split(/[\n;]|\. /)[0]?.trim() ?? '';
}

/**
 * Patterns of a shell's `case`. Without words, the pattern matches nothing.
 *
 * @param {readonly string[]} words
 */
function alternatives(words) {
  return words.length === 0 ? "''" : words.map(quoted).join('|');
}

/** @param {string} text */
function quoted(text) {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** @param {Command} command */
function optionLines(command) {
  const help = command.createHelp();
  return command.options.flatMap((option) => [
    '.TP',
    `.B ${roff(option.flags)}`,
    roff(help.optionDescription(option)),
  ]);
}

/**
 * The text that commander prints after the options, kept as it is.
 *
 * @param {Command} command
 */
function exampleLines(command) {
  let text = '';
  const writeOut = (/** @type {string} */ part) => {
    text += part;
  };
  command.configureOutput({ writeOut }).outputHelp();
  const lines = text.slice(command.helpInformation().length).trim();
  return lines === '' ? [] : ['.PP', '.nf', ...lines.split('\n').map(roff), '.fi'];
}

/**
 * @param {string} title
 * @param {readonly string[]} lines
 */
function titled(title, lines) {
  return lines.length === 0 ? [] : [title, ...lines];
}

/**
 * Text that roff prints as it is: a leading dot or quote would be a request, and a plain `-` becomes a
 * hyphen.
 *
 * @param {string} text
 */
function roff(text) {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^(?=[.'])/gm, '\\&');
}
