/** The flag that carries a DR operation token, for servers that are DR secondaries. */
import type { Client } from '../../../client/client.ts';
import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import { flags } from '../../../flags/flag.ts';
import { DR_TOKEN_FLAG, type DrTokenCall, drTokenOf, isBatchToken } from '../dr/secret-flag.ts';

export const drTokenFlag = flags({ 'dr-token': DR_TOKEN_FLAG });

/** A primary ignores the token in the body, so a caller without another one sends a batch token in the header too. */
export async function connectWithDrToken(
  call: DrTokenCall,
): Promise<{ readonly client: Client; readonly token: string }> {
  const client = await call.connect();
  const token = await drTokenOf(call);
  return {
    client: client.with({ token: client.settings.token || (isBatchToken(token) ? token : '') }),
    token,
  };
}

/** Reads `path`; with a DR operation token by the update that a DR secondary or a fenced primary takes instead of a read. */
export async function askWithDrToken(call: DrTokenCall, path: string): Promise<Secret | undefined> {
  const { client, token } = await connectWithDrToken(call);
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
