/** A refusal in the server's own words, or the fact that there was no answer. */
import { messageOf } from '@holdfast/api/values';
export class ServerError extends Error {
  /** HTTP status; 0 when no answer came. */
  readonly status: number;
  /** The server's `errors`; never empty. */
  readonly errors: readonly string[];
  /** The `error` of an OAuth endpoint; `errors` then holds its description. */
  readonly oauthCode: string | undefined;
  /** False when there was no answer, or one without a message, as from a load balancer. */
  readonly hasText: boolean;
  /** What happened and what to do, from a page that knows more than the status and the text tell. */
  advice: string | undefined;

  constructor(status: number, errors: readonly string[], oauthCode?: string) {
    const shown = errors.length > 0 ? errors : [withoutWords(status)];
    super(shown.join('\n'));
    this.name = 'ServerError';
    this.status = status;
    this.errors = shown;
    this.oauthCode = oauthCode;
    this.hasText = errors.length > 0;
  }

  withAdvice(advice: string): ServerError {
    return Object.assign(new ServerError(this.status, this.hasText ? this.errors : [], this.oauthCode), {
      advice,
    });
  }
}

/** After which a reading that got no answer is tried again, so that a page goes on when the server is back. */
export const RETRY_MS = 2_000;

export function isUnanswered(error: unknown): boolean {
  return error instanceof ServerError && error.status === 0;
}

/** What to say when the server said nothing. */
function withoutWords(status: number): string {
  if (status === 0) return 'The server is not responding.';
  if (status === 404) return 'Not found (404).';
  return `The server returned status ${status} with no error message.`;
}

/** The lines to show for anything that was thrown. */
export function errorLines(error: unknown): readonly string[] {
  // Lists of errors end with empty lines.
  if (error instanceof ServerError) return error.errors.map((line) => line.replace(/\n+$/, ''));
  return [messageOf(error)];
}
