/** Instructions for the operator after a restore has replaced a server's keys. */
import type { Client } from '../../client/client.ts';
import { mapOf, textOf } from '../../output/tree.ts';

/** Returns the advice for an auto seal. Undefined with a Shamir seal, and when the server does not respond. */
export async function autoSealAdvice(client: Client, program: string): Promise<string | undefined> {
  const status = await client.json('GET', 'sys/seal-status').catch(() => undefined);
  if (status?.get('recovery_seal') !== true) return undefined;
  if (status.get('sealed') !== true)
    return 'The server is unsealed, and keeps its own seal. The recovery keys and tokens of the restore point are valid now.';
  if (status.get('migration') === true)
    return `The server is sealed. Submit the unseal keys of the restore point with "${program} operator unseal -migrate": they become its recovery keys.`;
  return `The server is sealed: ${textOf(status.get('seal_reason'))}.`;
}

/** Returns the next step of a restore that waits for key shares. Undefined if none does. */
export async function awaitsKeysText(client: Client, program: string): Promise<string | undefined> {
  const status = await client.json('GET', 'sys/seal-status').catch(() => undefined);
  const restore = mapOf(status?.get('restore'));
  if (!restore.has('state') || restore.get('state') === 'failed') return undefined;
  return `The server is sealed: ${textOf(restore.get('message'))}. Submit the keys with "${program} operator unseal", and do not restart the server before. Until then the former data is unchanged, and "${program} operator raft snapshot restore -cancel" with one of its tokens serves it again.`;
}
