/** The error of a failed request: the server's error response, or the lack of a response. */
import { messageOf } from '@holdfast/api/values';
export class ServerError extends Error {
  /** HTTP status; 0 when there was no response. */
  readonly status: number;
  /** The server's `errors`; never empty. */
  readonly errors: readonly string[];
  /** The `error` of an OAuth endpoint; `errors` then holds its description. */
  readonly oauthCode: string | undefined;
  /** False when there was no response, or one without a message, as from a load balancer. */
  readonly hasText: boolean;
  /** An explanation that replaces the generic one. A page sets it when it knows more than the status and the message show. */
  advice: string | undefined;

  constructor(status: number, errors: readonly string[], oauthCode?: string) {
    const shown = errors.length > 0 ? errors : [defaultMessage(status)];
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

/** The delay before a read without a response is retried, so that a page recovers when the server is back. */
export const RETRY_MS = 2_000;

/** Whether the server responded with one of `statuses`. */
export function hasStatus(error: unknown, ...statuses: readonly number[]): boolean {
  return error instanceof ServerError && statuses.includes(error.status);
}

export function isUnanswered(error: unknown): boolean {
  return hasStatus(error, 0);
}

/** The message for an error response that has none. */
function defaultMessage(status: number): string {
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
