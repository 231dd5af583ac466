/** The newest Node release for tests, from conda-forge. */

/**
 * The command that installs it into a directory.
 *
 * @param {string} prefix
 */
export function newestNodeCommand(prefix) {
  const channel = ['--override-channels', '--channel=conda-forge'];
  return ['micromamba', 'create', '--yes', '--quiet', ...channel, '--prefix', prefix, 'nodejs=26'];
}
