/** Detects that the server has rejected a key share as not its own. The pages ask it to do so immediately. Pure. */
import { errorLines, ServerError } from './server-error.ts';

export function isWrongKey(error: unknown): boolean {
  return (
    error instanceof ServerError &&
    errorLines(error).some((line) => /not one of the current (unseal|recovery) keys/.test(line))
  );
}
