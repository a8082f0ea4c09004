/** The errors that end a command. */

/**
 * 1: the command line or a local file is wrong. 2: the server refused or could not be reached. 3: like 2, for "transit import",
 * whose codes are Vault's.
 */
export type FailureCode = 1 | 2 | 3;

/** Ends the command: the text goes to stderr. */
export class Failure extends Error {
  readonly code: FailureCode;

  constructor(code: FailureCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Ends the command with the help text on stderr and exit code 1. */
export class HelpRequested extends Error {}

/** Thrown instead of sending a request, with the requested cURL command or policy. */
export class Generated extends Error {
  readonly text: string;

  constructor(text: string) {
    super('generated instead of sent');
    this.text = text;
  }
}

/**
 * Awaits `promise`. If it fails because of the server or the network, the command fails with `<what>: <text of the error>`.
 * Programming errors are rethrown unchanged.
 */
export async function orFail<T>(what: string, promise: Promise<T>, code: FailureCode = 2): Promise<T> {
  try {
    return await promise;
  } catch (error) {
    if (error instanceof RequestError) throw new Failure(code, `${what}: ${error.message}`);
    throw error;
  }
}

/** A `catch` handler that appends `hint` as a paragraph to a Failure whose message matches `words`. */
export function hinting(words: RegExp, hint: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof Failure) || !words.test(error.message)) throw error;
    throw new Failure(error.code, `${error.message.trimEnd()}\n\n${hint}`);
  };
}

/** The base class of request failures: an error response, or no response. */
export class RequestError extends Error {}
