/** The failures that a busy or unprepared machine can cause. Every other failure of a test is final. */

/** A wait reached its limit. Playwright gives its errors the same name. */
export class TimeoutError extends Error {
  override readonly name = 'TimeoutError';
}

/** A test could not be set up, so it has checked nothing. */
export class SetupError extends Error {
  override readonly name = 'SetupError';
}

/** Errors are recognized by name, because they lose their class on the way from a test's process to the runner. */
const RETRYABLE = ['TimeoutError', 'SetupError', 'Needs'];

/** The message and the cause are ignored: the report of a violation may quote a timeout. */
export function isRetryable(error: unknown): boolean {
  return error instanceof Error && RETRYABLE.includes(error.name);
}
