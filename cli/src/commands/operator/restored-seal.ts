/** Instructions for the operator after a restore has replaced a server's keys. */
import type { Client } from '../../client/client.ts';
import { textOf } from '../../output/tree.ts';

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
