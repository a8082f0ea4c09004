/**
 * Whether the server rejected a key share because it is not one of the current shares. The pages ask the server to check each
 * share as it is submitted. Pure.
 */
import { errorLines, ServerError } from './server-error.ts';

export function isWrongKey(error: unknown): boolean {
  return (
    error instanceof ServerError &&
    errorLines(error).some((line) => /not one of the current (unseal|recovery) keys/.test(line))
  );
}
