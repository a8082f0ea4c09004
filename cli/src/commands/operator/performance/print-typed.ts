import type { Secret } from '../../../client/secret.ts';
import type { BaseCall } from '../../../command.ts';
import { toPlain } from '../dr/responses.ts';
import { printResponse } from '../dr/rows.ts';

/**
 * Awaits a response and prints it: as the text that `paragraphs` returns in table format, and unchanged in other formats. Returns
 * its data as `T`, the type that the API declares. `failure` begins the error message.
 */
export async function printTyped<T>(
  call: BaseCall,
  failure: string,
  response: Promise<Secret | undefined>,
  paragraphs: (data: T) => readonly (string | false)[],
): Promise<T> {
  return toPlain<T>(await printResponse(call, failure, response, (data) => paragraphs(toPlain<T>(data))));
}
