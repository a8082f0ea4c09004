import type { Secret } from '../../../client/secret.ts';
import type { BaseCall } from '../../../command.ts';
import { toPlain } from '../dr/responses.ts';
import { printResponse } from '../dr/rows.ts';

/** Like `printResponse`, for a response whose type `T` the API declares. */
export async function printTyped<T>(
  call: BaseCall,
  failure: string,
  response: Promise<Secret | undefined>,
  paragraphs: (data: T) => readonly (string | false)[],
): Promise<T> {
  return toPlain<T>(await printResponse(call, failure, response, (data) => paragraphs(toPlain<T>(data))));
}
