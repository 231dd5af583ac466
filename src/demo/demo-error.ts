/** Errors that end the demo early. */

/** A step of the demo failed on this machine. The message is for the user. */
export class DemoError extends Error {
  override readonly name = 'DemoError';
}

/** The person, or the system, asked for the end. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';
  readonly exitCode: number;

  constructor(exitCode: number) {
    super('interrupted');
    this.exitCode = exitCode;
  }
}
