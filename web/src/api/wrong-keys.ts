/** Whether the server has refused a key as none of its own. The pages ask it to say so at once. Pure. */
import { errorLines, ServerError } from './server-error.ts';

export function isWrongKey(error: unknown): boolean {
  return (
    error instanceof ServerError &&
    errorLines(error).some((line) => /not one of the current (unseal|recovery) keys/.test(line))
  );
}
