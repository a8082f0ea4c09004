/**
 * Converts a transit mount from Vault or OpenBao. They store each key as two entries, `policy/` and `archive/`, which are also
 * the two parts of a transit key backup. So the code that reads backups converts them.
 */

import { CACHE_SIZE_MIN } from '../../../backends/engines/transit/config.ts';
import {
  KEY_FIELDS,
  keyName,
  putKey,
  putVersion,
  VERSIONS_MAX,
} from '../../../backends/engines/transit/key.ts';
import { HMAC_KEY_BYTES_MIN, type KeyType } from '../../../backends/engines/transit/key-type.ts';
import { fromVault } from '../../../backends/engines/transit/vault-policy.ts';
import { putWrappingKey } from '../../../backends/engines/transit/wrapping-key.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { type Bytes, text, toBase64 } from '../../../base/bytes.ts';
import { readJsonExact } from '../../../base/json.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { eachVaultRow } from '../../../model/logical/field-table.ts';
import type { Converter, Item, Product } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { Stored } from '../../source/stored.ts';
import { writeSection } from './entries.ts';

const SHARED_TYPES = [
  'aes256-gcm96',
  'ecdsa-p256',
  'ed25519',
  'rsa-2048',
  'rsa-4096',
  'chacha20-poly1305',
  'ecdsa-p384',
  'ecdsa-p521',
  'aes128-gcm96',
  'rsa-3072',
] as const;

/** The key types, indexed by their stored numbers. Vault's 10 is a managed key. */
export const TYPES: Readonly<Record<Product, readonly (KeyType | undefined)[]>> = {
  vault: [...SHARED_TYPES, undefined, 'hmac'],
  openbao: [...SHARED_TYPES, 'hmac', 'xchacha20-poly1305'],
};

/** What `fromVault` takes as it is stored. */
const SETTINGS = [...eachVaultRow(KEY_FIELDS).map(([, name]) => name), 'kdf', 'backup_info'];

export const WRAPPING_KEY = 'import/wrapping-key';

export const transitConverter: Converter = {
  sections: () => [
    {
      ...writeSection('config/keys', 'config/keys', (stored) => ({
        disable_upsert: stored.flag('disable_upsert'),
      })),
      ifExcluded: 'without disable_upsert, an encryption may create a key',
    },
    writeSection('config/cache', 'cache-config', (stored) => ({
      size: stored.number('size') && Math.max(stored.number('size'), CACHE_SIZE_MIN),
    })),
    {
      entries: 'policy/',
      path: 'keys/',
      convert: convertKey,
      readRest: ({ source, name }) => source.get(`archive/${name}`),
    },
    { entries: `policy/${WRAPPING_KEY}`, path: () => 'wrapping_key', convert: convertWrappingKey },
    { entries: 'archive/', skipped: 'read with its key' },
  ],
};

async function convertKey(item: Item): Promise<void> {
  const { view, env } = item;
  const stored = item.stored();
  const { key, versions } = await readKey(item, stored, keyName(item.name));
  if (key.latestVersion - key.minAvailableVersion >= VERSIONS_MAX)
    item.note(
      `keys/${key.name}`,
      `all its versions work, but it does not rotate, manually or automatically, until it is trimmed below ${VERSIONS_MAX} versions`,
    );
  const restored = stored.object('restore_info');
  const time = restored.time('time');
  putKey(view, {
    ...key,
    ...(stored.flag('soft_deleted') && { softDeleted: true }),
    ...(time !== undefined && {
      restoreInfo: withTimeTexts(
        { time, version: restored.number('version') },
        { time: restored.text('time') },
      ),
    }),
  });
  for (const [number, version] of versions) {
    // Vault gives a key from before HMACs its HMAC key when it loads it.
    const lacksHmacKey = number === key.latestVersion && version.hmacKey === '';
    putVersion(
      view,
      key.name,
      number,
      lacksHmacKey ? { ...version, hmacKey: toBase64(env.entropy.bytes(HMAC_KEY_BYTES_MIN)) } : version,
    );
  }
}

async function convertWrappingKey(item: Item): Promise<void> {
  const { key, versions } = await readKey(item, item.stored(), WRAPPING_KEY);
  const { privateKey, publicKey } = versions.get(key.latestVersion) ?? {};
  if (!privateKey || !publicKey) throw new Unconvertible('it is not a key pair');
  putWrappingKey(item.view, { privateKey, publicKey });
}

async function readKey(item: Item, stored: Stored, name: string) {
  stored.ignore('name', 'keys', 'archive_version', 'archive_min_version');
  const archive = await item.source.get(`archive/${name}`);
  const archived = archive ? await exactKeys(item, archive) : undefined;
  // A key from before rotation has its only version in `key`.
  const keys = stored.text('key') ? { 1: { key: stored.text('key') } } : await exactKeys(item, item.value);
  const policy = {
    ...Object.fromEntries(SETTINGS.map((field) => [field, stored.raw(field)])),
    type: typeOf(item.product, stored),
    keys,
    min_available_version: firstArchived(stored, keys, archived),
  };
  // Unlike the restore of a backup, a conversion need not fit into one transaction.
  const versionsMax = Math.max(VERSIONS_MAX, Array.isArray(archived) ? archived.length : 0);
  return runPaced(
    fromVault(item.env, { policy, archived_keys: { keys: archived } }, name, versionsMax),
    paceOf(item.env),
  );
}

function typeOf(product: Product, stored: Stored): KeyType {
  const number = stored.number('type');
  // Only HMAC keys have a size. One that Vault created keeps Vault's number after a move to OpenBao.
  const type = TYPES[number === 11 && stored.number('key_size') > 0 ? 'vault' : product][number];
  if (type === undefined)
    throw new Unconvertible(
      `Holdfast does not support its key type (${number}), such as a managed, CMAC or post-quantum key`,
    );
  return type;
}

/** Reads the `keys` field without rounding: the numbers of RSA and elliptic curve keys have hundreds of digits. */
async function exactKeys({ env }: Item, entry: Bytes): Promise<unknown> {
  return new Stored(await runPaced(readJsonExact(text(entry)), paceOf(env))).raw('keys');
}

/**
 * Returns the version with which the archive begins. A trim shortens the archive before it updates the key, so this is derived
 * from the position of the latest version.
 */
function firstArchived(stored: Stored, keys: unknown, archived: unknown): number {
  const number = stored.number('latest_version');
  const latest = new Stored(keys, 'keys.').object(String(number));
  const isLatest = (entry: unknown) =>
    ['time', 'key', 'hmac_key'].every((field) => new Stored(entry).raw(field) === latest.raw(field));
  const at = Array.isArray(archived) ? archived.findLastIndex(isLatest) : -1;
  return Math.max(stored.number('min_available_version'), at < 0 ? 0 : number - at);
}
