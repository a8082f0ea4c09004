/**
 * Imports transit keys from a Vault or OpenBao server (the source). Each is restored from a key backup, which is read from
 * sys/raw, taken by the source, or assembled from its exports. `raw` reads sys/raw, and exists only with -source-raw. The
 * function `transit` yields sections, a section being the items of one kind.
 */

import { transitCacheConfig, transitConfigKeys, transitKey } from '@holdfast/api/endpoints/transit-keys';
import { parseBody } from '../../../../client/secret.ts';
import { compactJson } from '../../../../output/json.ts';
import { isMap, mapOf, numberOf, type Tree, type TreeMap, textOf } from '../../../../output/tree.ts';
import { plus, without } from '../fields.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import { listedSection, restricting, singleSection } from '../settings.ts';

/** Fields that a backup or restore itself changes in a key, and that are therefore not compared. */
const EVENTS = ['backup_info', 'restore_info'];
/** The scheme of every convergent key since Vault 0.10.2. */
const CONVERGENT_VERSION = 3;

export function* transit(context: ImportContext): Iterable<Section> {
  const { target, mount } = context;
  const keys = listedSection(context, transitKey, keyOf);
  yield restricting(singleSection(context, transitConfigKeys));
  yield singleSection(context, transitCacheConfig);
  yield {
    ...keys,
    // Skip folders: one holds the source's wrapping key.
    names: async () => (await keys.names()).filter((name) => !name.endsWith('/')),
    async present(name) {
      const key = await target.read(`${mount}keys/${name}`);
      return key && without(key, EVENTS);
    },
    async remove(name) {
      await target.write(`${mount}keys/${name}/config`, { deletion_allowed: true });
      await target.delete(`${mount}keys/${name}`);
    },
  };
}

async function keyOf(context: ImportContext, { name, path, shown: key }: Listed): Promise<Item | undefined> {
  const { target, report, mount, raw } = context;
  if (raw === undefined && key.get('soft_deleted'))
    return report.leave(path, 'the key is soft-deleted; restore it there, or use -source-raw');
  if (raw === undefined && !key.get('exportable'))
    return report.leave(
      path,
      'the key is not exportable; set exportable=true at its /config there, or use -source-raw; exportable cannot be undone, so for a test copy, -exclude the mount instead',
    );
  const hasRetired =
    numberOf(key.get('min_decryption_version')) > Math.max(1, numberOf(key.get('min_available_version')));
  const isPartial = hasRetired && raw === undefined && !key.get('allow_plaintext_backup');
  if (isPartial)
    report.note(
      path,
      'versions below min_decryption_version are not readable; set allow_plaintext_backup=true there, or use -source-raw; allow_plaintext_backup cannot be undone',
    );
  return {
    content: [without(key, EVENTS), isPartial],
    async write() {
      const shown = plus(key, {
        min_available_version: isPartial ? key.get('min_decryption_version') : undefined,
      });
      await target.write(`${mount}restore/${name}`, {
        backup: await backupOf(context, name, shown),
        force: true,
      });
      if (key.get('soft_deleted')) await target.delete(`${path}/soft-delete`);
    },
  };
}

async function backupOf(context: ImportContext, name: string, key: TreeMap): Promise<string> {
  const { source, mount, raw } = context;
  const encoded = (backup: Readonly<Record<string, Tree>>): string =>
    Buffer.from(
      compactJson({ ...backup, migrated: { restore_info: key.get('restore_info') ?? null } }),
    ).toString('base64');
  // The key type is given by name, because Vault and OpenBao use some numbers for different types.
  if (raw)
    return encoded({
      policy: plus(await raw.json(`policy/${name}`), { type: key.get('type') }),
      archived_keys: await raw.json(`archive/${name}`),
    });
  if (key.get('allow_plaintext_backup')) {
    const backup = textOf((await source.read(`${mount}backup/${name}`))?.get('backup'));
    return encoded(Object.fromEntries(mapOf(parseBody(Buffer.from(backup, 'base64').toString()))));
  }
  const policy = plus(key, {
    keys: await exportedVersions(context, name, key),
    kdf: key.get('kdf') === 'hkdf_sha256' ? 1 : 0,
    convergent_version: key.get('convergent_encryption_version') ?? -1,
    auto_rotate_period: numberOf(key.get('auto_rotate_period')) * 1e9,
    Imported: key.get('imported_key'),
    AllowImportedKeyRotation: key.get('imported_key_allow_rotation'),
  });
  return encoded({ policy });
}

async function exportedVersions(
  { source, mount }: ImportContext,
  name: string,
  key: TreeMap,
): Promise<TreeMap> {
  const exported = async (part: string) =>
    mapOf((await source.read(`${mount}export/${part}-key/${name}`))?.get('keys'));
  const hmacKeys = await exported('hmac');
  const secrets =
    key.get('type') === 'hmac'
      ? hmacKeys
      : await exported(key.get('supports_signing') ? 'signing' : 'encryption');
  return new Map(
    [...secrets].map(([number, secret]) => {
      const shown = mapOf(key.get('keys')).get(number);
      const version = {
        key: secret,
        hmac_key: hmacKeys.get(number),
        convergent_version: key.get('convergent_encryption') ? CONVERGENT_VERSION : 0,
        ...(isMap(shown)
          ? { time: shown.get('creation_time'), certificate_chain: chainOf(shown) }
          : { creation_time: shown ?? Math.floor(Date.now() / 1000) }),
      };
      return [number, version];
    }),
  );
}

function chainOf(version: TreeMap): readonly string[] | undefined {
  return (
    textOf(version.get('certificate_chain'))
      .replace(/\s/g, '')
      .match(/(?<=BEGINCERTIFICATE-----)[^-]+/g) ?? undefined
  );
}
