/** The node's messages as the page shows them: they begin in lower case, as on the command line, and quote commands in backticks. */

/** Words that begin the node's messages. Any other first word may be a name, such as `db-password`, and keeps its case. */
const openers = new RegExp(
  `^(?:${[
    'a|an|the|this|that|these|it|its|no|not|nobody|nothing|none|only|one|two|too|some|several|every|all|another|other|there',
    'if|when|while|without|with|in|on|for|is|has|must|cannot|could|permission denied',
    'run|see|set|give|name|say|ask|wait|free|stop|let|use|open|publish|upgrade|update|compare|choose|apps on|version \\d+',
  ].join('|')})[ ,]`,
);

/** A label that is one of those words gives itself away by what follows it. */
const afterName = /^\S+ (?:is|was|has|took|undid|failed|follows|could not|would be|keeps) /;
const pronoun = /^(?:it|this|that|there|nobody|nothing|none) /;

// w[impl view.names]
export function sentence(text: string): string {
  const isWord = openers.test(text) && (pronoun.test(text) || !afterName.test(text));
  const first = isWord ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return /[.!?…]$/.test(first) ? first : `${first}.`;
}

/** A command or a flag in backticks. Any other backtick belongs to a label or a value, and stays. */
const command =
  /(?<![\p{L}\p{N}])`((?:(?:seedling-ctl|seedlingd|grove|apps|keys|trial|sysctl|systemctl)(?= |`)|--)[^`]*)`/u;

/** Text and commands in turns, text first. */
export function splitCommands(text: string): readonly string[] {
  return text.split(command);
}

export function Sentence({ text }: { readonly text: string }) {
  return <WithCommands text={sentence(text)} />;
}

/** Renders the text unchanged, and its commands as code. */
export function WithCommands({ text }: { readonly text: string }) {
  return (
    <>{splitCommands(text).map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))}</>
  );
}
