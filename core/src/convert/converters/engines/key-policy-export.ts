/**
 * Writes an encryption key in the format of Vault's key library, for an export. Transit keys have this format, and so does the
 * key with which KV version 2 encrypts the paths of secrets.
 */
import { type Stored, toVault } from '../../../backends/engines/transit/vault-policy.ts';
import { jsonText } from '../../../base/json-text.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem } from '../../contract/exporter.ts';

/** The scheme of convergent encryption that new keys get. */
export const CONVERGENT_VERSION = 3;

/**
 * Writes a key's two entries, which are the two halves of a backup. `fields` replace those of its policy, and `root` precedes
 * both keys. Returns the size of the larger entry in bytes.
 */
export async function putKeyPolicy(
  item: ExportItem,
  stored: Stored,
  fields: Json,
  root = '',
): Promise<number> {
  const pace = paceOf(item.env);
  const backup = await runPaced(toVault(item.env, stored), pace);
  const policy = await runPaced(jsonText({ ...backup.policy, ...fields }), pace);
  const archive = await runPaced(jsonText(backup.archived_keys), pace);
  item.put(`${root}policy/${stored.key.name}`, policy);
  item.put(`${root}archive/${stored.key.name}`, archive);
  return Math.max(policy.length, archive.length);
}
