/** Finds the server's Holdfast release. The `version` fields of the API give the Vault API level instead. Pure. */
import type { Json } from '../api/call.ts';

/**
 * Returns the newest Holdfast release that ran here. `history` is the data of sys/version-history: the API levels in the order in
 * which they first ran, each with its Holdfast releases. `current` is the level that the server reports, which `vault_api_level`
 * can set to an earlier one. The result is empty without a history.
 */
export function newestVersion(history: Json | undefined, current?: string): string {
  const keys = history?.['keys'];
  const level = Array.isArray(keys) ? String(keys.find((key) => key === current) ?? keys.at(-1) ?? '') : '';
  const info = history?.['key_info'] as Readonly<Record<string, { readonly releases?: unknown }>> | undefined;
  const releases = info?.[level]?.releases;
  return Array.isArray(releases) ? String(releases.at(-1) ?? '') : level;
}
