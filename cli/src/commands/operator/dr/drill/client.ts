/** Authenticates the drill commands to a DR secondary, and reads the drill status. */
import type { DrillStatus } from '@holdfast/api/drill';
import type { Client } from '../../../../client/client.ts';
import { hinting } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { requestDrData } from '../long-work.ts';
import { DR_TOKEN_FLAG, type DrTokenCall, drTokenOf } from '../secret-flag.ts';
import { tokenHint } from '../token-hint.ts';

export const operationTokenFlag = flags({
  'dr-token': { ...DR_TOKEN_FLAG, env: 'DR_TOKEN' },
});

/** Returns a client that sends the token of -dr-token, or the caller's own token without that flag. */
export async function withOperationToken(client: Client, call: DrTokenCall): Promise<Client> {
  return client.with({ token: (await drTokenOf(call)) || client.settings.token });
}

export function drillStatus(client: Client): Promise<DrillStatus> {
  return withTokenHint(client, requestDrData(client, 'Error reading the drills', 'drill/status'));
}

/** If the token is refused, adds a hint on how to get a valid one. */
export function withTokenHint<T>(client: Client, response: Promise<T>): Promise<T> {
  return response.catch(hinting(/permission denied|operation token/i, tokenHint(client.settings.program)));
}
