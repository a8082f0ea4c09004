/** The flag that carries a DR operation token, for servers that are DR secondaries. */

import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import { flags } from '../../../flags/flag.ts';
import type { Struct } from '../../../output/tree.ts';
import { DR_TOKEN_FLAG, type DrTokenCall, drTokenOf, isBatchToken } from '../dr/secret-flag.ts';

export const drTokenFlag = flags({ 'dr-token': DR_TOKEN_FLAG });

/** A primary ignores the token in the body. If it refuses the caller's own, a batch token takes that one's place. */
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

/** Reads `path`; with a DR operation token by the update that a DR secondary or a fenced primary takes instead of a read. */
export async function askWithDrToken(call: DrTokenCall, path: string): Promise<Secret | undefined> {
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
