/**
 * Converts the keys of Vault or OpenBao with which Holdfast verifies what clients still hold: long (signed) service tokens, batch
 * tokens and wrapping JWTs.
 */
import { fromHex, text, toBase64, toBase64Url } from '../../../base/bytes.ts';
import { exactNumberText, parseJsonExact } from '../../../base/json.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import type { BatchKeys } from '../../../model/tokens/imported/batch-keys.ts';
import { IMPORTED_BATCH_KEY, IMPORTED_HMAC_KEY } from '../../../model/tokens/keys.ts';
import { putWrappingKey } from '../../../model/wrapping/jwt.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Item } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { Stored } from '../../source/stored.ts';

export const HMAC_KEY = 'core/index-header-hmac-key';
export const WRAPPING_KEY = 'core/wrapping/jwtkey';

const P521_BYTES = 66;
const NO_P521 = 'it is not a P-521 key';

export async function convertHmacKey(item: Item): Promise<void> {
  await item.useFeature('local-imported-tokens');
  item.tx.put(IMPORTED_HMAC_KEY, item.value);
}

/**
 * Stores the source's barrier keys, which decrypt its batch tokens. With them it stores the longest TTL of an auth mount, and for
 * each namespace the auth mounts that are not converted.
 */
export async function convertBatchKeys(item: Item): Promise<void> {
  const namespaces: Record<string, readonly string[]> = {};
  let mountTtlMsMax = 0;
  for (const { namespace, mounts } of item.namespaces()) {
    const leftOut: string[] = [];
    for (const { entry, converter } of mounts.filter((mount) => mount.entry.table === 'auth')) {
      if (converter === undefined) leftOut.push(pathInNamespace(entry));
      else mountTtlMsMax = Math.max(mountTtlMsMax, entry.config.maxLeaseTtlMs);
    }
    namespaces[namespaceId(namespace)] = leftOut;
  }
  const keys = Object.fromEntries([...item.termKeys()].map(([term, key]) => [term, toBase64(key)]));
  await item.useFeature('local-imported-tokens');
  putJson(item.tx, IMPORTED_BATCH_KEY, { keys, mountTtlMsMax, namespaces } satisfies BatchKeys);
  item.note(
    '/sys/import/batch-tokens',
    'batch tokens of the source are accepted for the longest max_lease_ttl, and whoever can open one of its snapshots can forge them; delete this path once yours have expired',
  );
}

export async function convertWrappingKey(item: Item): Promise<void> {
  if (item.stored().ignore('x', 'y', 'd').text('type') !== 'p521') throw new Unconvertible(NO_P521);
  const exact = new Stored(parseJsonExact(text(item.value)));
  const field = (name: string) => {
    const digits = exactNumberText(exact.raw(name)) ?? '';
    const bytes =
      /^\d{1,157}$/.test(digits) &&
      fromHex(
        BigInt(digits)
          .toString(16)
          .padStart(2 * P521_BYTES, '0'),
      );
    if (!bytes) throw new Unconvertible(NO_P521);
    return toBase64Url(bytes);
  };
  putWrappingKey(item.tx, { x: field('x'), y: field('y'), d: field('d') });
}
