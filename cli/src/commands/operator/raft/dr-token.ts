/** The flag that carries a DR operation token, for servers that are DR secondaries. */

import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import { flags } from '../../../flags/flag.ts';
import type { Struct } from '../../../output/tree.ts';
import { DR_TOKEN_FLAG, type DrTokenCall, drTokenOf, isBatchToken } from '../dr/secret-flag.ts';

export const drTokenFlag = flags({ 'dr-token': DR_TOKEN_FLAG });

/**
 * Writes to `path` with the token of -dr-token in the body, where a DR secondary expects it and a primary ignores it. If the
 * server refuses the caller's own token and -dr-token is a batch token, the request is repeated with that one.
 */
export async function writeWithDrToken(
  call: DrTokenCall,
  path: string,
  fields: Struct,
): Promise<Secret | undefined> {
  const client = await call.connect();
  const token = await drTokenOf(call);
  const body = { ...fields, dr_operation_token: token || undefined };
  return client.write(path, body).catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.status !== 403 || !isBatchToken(token)) throw error;
    return client.with({ token }).write(path, body);
  });
}

/**
 * Reads `path`. With a DR operation token it sends an update, which a DR secondary or a fenced primary accepts in place of a
 * read.
 */
export async function readWithDrToken(call: DrTokenCall, path: string): Promise<Secret | undefined> {
  const client = await call.connect();
  const token = await drTokenOf(call);
  const sent = token || client.settings.token;
  const update = () => client.write(path, { dr_operation_token: sent });
  if (!isBatchToken(sent)) return token === '' ? client.read(path) : update();
  // A batch token is valid in every role.
  return client
    .with({ token: sent })
    .read(path)
    .catch((error: unknown) => {
      if (error instanceof ApiError && (token !== '' || error.message.includes('this cluster is fenced')))
        return update();
      throw error;
    });
}
