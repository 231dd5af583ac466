/**
 * Reads what the tests compare and run of packaging/Containerfile, where there is no container engine to do
 * it.
 */

/** @param {string} text */
export function readContainerfile(text) {
  const lines = text
    .replaceAll(/^#.*\n/gm, '')
    .replaceAll('\\\n', ' ')
    .split('\n');
  const all = (/** @type {string} */ name) =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length).trim());
  const one = (/** @type {string} */ name) => {
    const [value, ...others] = all(name);
    if (value === undefined || others.length > 0) throw new Error(`the Containerfile needs one ${name}`);
    return value;
  };
  /** @type {{ readonly [name: string]: string }} */
  const environment = Object.fromEntries(
    all('ENV').flatMap((line) => line.split(/\s+/).map((pair) => pair.split('=', 2))),
  );
  /** @type {readonly string[]} */
  const entrypoint = JSON.parse(one('ENTRYPOINT'));
  return {
    environment,
    entrypoint,
    user: one('USER'),
    volume: one('VOLUME'),
    exposed: one('EXPOSE').split(/\s+/),
    /** A line for `sh -c`. */
    healthCheck: one('HEALTHCHECK').replace(/^(?:--\S+\s+)*CMD\s+/, ''),
  };
}
