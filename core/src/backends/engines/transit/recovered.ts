/**
 * Recovered keys. Two clusters may each generate the same version of a key, or the same key. Put-back then stores the lost
 * material inside the entry of this cluster's version, where it decrypts and verifies, and is used for nothing else. A `Ring` is
 * a key with the versions that a request has loaded.
 */
import type { Response } from '../../../model/logical/request.ts';
import type { Item } from './batch.ts';
import { type Ring, versionsNamed } from './cipher.ts';
import { userError } from './failure.ts';

const AMBIGUOUS =
  'This key version has a recovered key, and pkcs1v15 padding cannot show which key a ciphertext belongs to. Send recovered_key=1 for a ciphertext from the former primary.';

/**
 * Runs `work` with the key's own versions. Items whose result fails `succeeded` are retried with each recovered key of the
 * version that their field `name` refers to. An item that no key fits keeps its first result.
 */
export async function withRecovered<T>(
  ring: Ring,
  items: readonly Item[],
  name: string,
  succeeded: (result: T) => boolean,
  work: (ring: Ring, items: readonly Item[]) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const first = await work(ring, items);
  if (!hasRecovered(ring)) return first;
  const results = [...first];
  for (const [number, { recovered = [] }] of ring.versions) {
    for (const { settings, version } of recovered) {
      const open = [...items.entries()].filter(
        ([at, item]) => !succeeded(results[at] as T) && versionsNamed(ring.key, [item], name).has(number),
      );
      if (open.length === 0) break;
      const other = { key: { ...ring.key, ...settings }, versions: new Map([[number, version]]) };
      const found = await work(
        other,
        open.map(([, item]) => item),
      );
      for (const [index, [at]] of open.entries())
        if (succeeded(found[index] as T)) results[at] = found[index] as T;
    }
  }
  return results;
}

/** Whether any of the loaded versions has a recovered key. */
export function hasRecovered({ versions }: Ring): boolean {
  for (const { recovered } of versions.values()) if (recovered !== undefined) return true;
  return false;
}

/** Selects the `choice`th recovered key in place of the one loaded version. A choice of 0 changes nothing. */
export function chosenRing(ring: Ring, choice: number): Ring {
  if (choice === 0) return ring;
  const [[number, named] = [], ...more] = ring.versions;
  const chosen = named?.recovered?.[choice - 1];
  if (number === undefined || chosen === undefined || more.length > 0)
    throw userError(`recovered_key needs ciphertexts of one key version that has a recovered key ${choice}`);
  return { key: { ...ring.key, ...chosen.settings }, versions: new Map([[number, chosen.version]]) };
}

/** Adds a warning if the key used is ambiguous: with `pkcs1v15` every key yields bytes, so trying cannot find the right one. */
export function withAmbiguity(response: Response, ring: Ring, items: readonly Item[]): Response {
  const isAmbiguous =
    hasRecovered(ring) &&
    items.some(({ texts }) => (texts['decrypt_padding_scheme'] ?? texts['padding_scheme']) === 'pkcs1v15');
  return isAmbiguous ? { ...response, warnings: [...(response.warnings ?? []), AMBIGUOUS] } : response;
}
