/**
 * Exports a transit mount to Vault or OpenBao (the target). The target stores each key as two entries, `policy/` and `archive/`,
 * which are also the two parts of a transit key backup. So the code that writes backups builds them.
 */
import type { Cache, Config } from '../../../backends/engines/transit/config.ts';
import { blankKey } from '../../../backends/engines/transit/create.ts';
import {
  KEY_FIELDS,
  KEYS,
  type Key,
  type KeyVersion,
  type Versions,
  versionsFrom,
} from '../../../backends/engines/transit/key.ts';
import { HMAC_KEY_BYTES_MIN } from '../../../backends/engines/transit/key-type.ts';
import type { WrappingKey } from '../../../backends/engines/transit/wrapping-key.ts';
import { toBase64 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, omitted, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { CONVERGENT_VERSION, putKeyPolicy } from './key-policy-export.ts';
import { TYPES, WRAPPING_KEY } from './transit.ts';

const AS_IN_BACKUP = 'the writer of backups gives its field';
/** The default `max_entry_size` of the target's storage. It limits writes, and not a restore. */
const TARGET_ENTRY_BYTES_MAX = 1024 * 1024;

export const transitExporter: Exporter = {
  sections: () => [
    entrySection({ keys: 'config/keys' }, 'mount', (item) =>
      fieldsOf(item.json<Config>(), { disableUpsert: 'disable_upsert' }),
    ),
    entrySection({ keys: 'config/cache', path: 'cache-config', target: 'config/cache' }, 'nothing', (item) =>
      fieldsOf(item.json<Cache>(), { size: 'size' }),
    ),
    { keys: KEYS, path: 'keys/', export: exportKey, ifLeftOut: 'nothing' },
    { keys: 'version/', skipped: 'read with their key' },
    { keys: 'wrapping-key', path: 'wrapping_key', export: exportWrappingKey, ifLeftOut: 'nothing' },
  ],
};

async function exportKey(item: ExportItem): Promise<void> {
  const key = item.json<Key>();
  const fields = policyOf(item, key);
  const versions = await versionsFrom(item.view, key, Math.max(1, key.minAvailableVersion));
  if (!versions.has(key.latestVersion) && !item.isDryRun)
    throw new Unconvertible('its latest version is missing');
  checkVersions(item, key, versions);
  if ((await putKeyPolicy(item, { key, versions }, fields)) > TARGET_ENTRY_BYTES_MAX)
    item.report(
      'note',
      'all its versions work, but the target cannot rotate or change it until you raise max_entry_size there; or trim it before the export',
    );
  item.verify(item.path, { except: wouldChangeKdf(item, key) ? ['imported_key'] : [] });
}

/**
 * Whether the target would break this key. When Vault 2.0 loads an imported key that derives by the counter mode, it switches it
 * to HKDF, and no ciphertext decrypts.
 */
function wouldChangeKdf({ target }: ExportItem, key: Key): boolean {
  return target.product === 'vault' && key.imported && key.derived && key.kdf === 'counter';
}

function policyOf(item: ExportItem, key: Key): Json {
  const { product } = item.target;
  return fieldsOf(key, {
    ...decisionsOf(KEY_FIELDS),
    type(type) {
      const number = TYPES[product].indexOf(type);
      if (number >= 0) return { type: number };
      throw new Unconvertible(
        `only OpenBao has the key type ${type}; encrypt its data with a key of another type before the export`,
      );
    },
    softDeleted:
      product === 'openbao'
        ? 'soft_deleted'
        : refused(
            'only OpenBao has soft deletion, so the key would be usable again; restore it or delete it',
          ),
    imported() {
      if (!wouldChangeKdf(item, key)) return {};
      if (!key.allowImportedRotation)
        throw new Unconvertible(
          'Vault cannot both keep the key derivation of this imported key and forbid its rotation; encrypt its data with another key before the export',
        );
      item.report(
        'note',
        'it arrives as not imported, as after a rotation, because Vault would change its key derivation; import_version no longer works',
      );
      return { Imported: false };
    },
    ...omitted(AS_IN_BACKUP, 'kdf', 'backupInfo', 'restoreInfo'),
  });
}

/**
 * Reports the key versions that the target cannot use. Those below `min_decryption_version` are out of use, so they only get a
 * note. `recovered` holds the keys that former primaries generated under the same version number.
 */
function checkVersions(item: ExportItem, key: Key, versions: Versions): void {
  const findings = new Map<string, 'loss' | 'note'>();
  for (const [number, version] of versions) {
    const found = (text: string, isTrue: boolean) => {
      if (isTrue) findings.set(text, number < key.minDecryptionVersion ? 'note' : 'loss');
      return {};
    };
    fieldsOf<KeyVersion>(version, {
      recovered: (recovered = []) =>
        found(
          'its recovered keys are not exported; rewrap their ciphertexts before the export',
          recovered.length > 0,
        ),
      convergentVersion: (scheme = key.convergentVersion) =>
        found(
          'OpenBao refuses key versions with convergent encryption of version 1 or 2; encrypt their data with a newer key before the export',
          item.target.product === 'openbao' && key.convergent && scheme < CONVERGENT_VERSION,
        ),
      ...omitted(AS_IN_BACKUP, 'creationTime', 'asMigrated', 'hmacKey', 'secret'),
      ...omitted(AS_IN_BACKUP, 'privateKey', 'publicKey', 'certificates'),
    });
  }
  for (const [text, kind] of findings) item.report(kind, text);
}

/** Exports the wrapping key. The target stores it like any transit key, and would upgrade one that has no HMAC key. */
async function exportWrappingKey(item: ExportItem): Promise<void> {
  const version = {
    ...fieldsOf(item.json<WrappingKey>(), { privateKey: 'privateKey', publicKey: 'publicKey' }),
    creationTime: item.now,
    hmacKey: toBase64(item.env.entropy.bytes(HMAC_KEY_BYTES_MIN)),
  };
  const blank = blankKey({ name: WRAPPING_KEY, type: 'rsa-4096', derived: false, convergent: false });
  await putKeyPolicy(item, { key: { ...blank, latestVersion: 1 }, versions: new Map([[1, version]]) }, {});
  item.verify('wrapping_key');
}
