/**
 * Converts audit devices and audited headers from Vault or OpenBao. Devices keep their salts, so that old and new logs have the
 * same hashes. `mustBeTaken` fails if a stored field is set and was never read.
 */
import { text } from '../../../base/bytes.ts';
import { setAuditedHeader } from '../../../model/audit/headers.ts';
import { lineOptions } from '../../../model/audit/options.ts';
import { type AuditEntry, addAuditEntry, newAuditEntry } from '../../../model/audit/table.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';
import { rowsOfTable } from './mount-rows.ts';

export const AUDIT_SECTIONS: readonly Section[] = [
  { entries: 'core/audit', convert: convertTable },
  { entries: 'core/local-audit', convert: convertTable },
  { entries: 'audit/', skipped: 'a salt is read with its device, and outlasts a disabled one' },
  { entries: 'sys/audited-headers-config/audited-headers', convert: convertHeaders },
];

const TYPES: readonly string[] = ['file', 'socket', 'syslog'];

/**
 * The options that are dropped. Without them a device still logs all that it logged before. The free editions store the last
 * three, and ignore them.
 */
const DROPPED_OPTIONS: readonly string[] = ['format', 'prefix', 'filter', 'exclude', 'fallback'];

async function convertTable(item: Item): Promise<void> {
  for (const row of await rowsOfTable(item.env, item.value)) {
    const path = `audit/${row.text('path').replace(/\/$/, '')}`;
    await item.part(path, () => convertDevice(item, path, row));
  }
}

async function convertDevice(item: Item, path: string, row: Stored): Promise<void> {
  const [type, uuid] = [row.text('type'), row.text('uuid')];
  if (!TYPES.includes(type))
    throw new Unconvertible(
      `Holdfast does not support audit devices of type ${quoted(type)}: use ${TYPES.join(', ')}`,
    );
  const entry = newAuditEntry(item.env, {
    path: row.text('path'),
    type,
    description: row.text('description'),
    options: keptOptions(item, path, row.pairs('options')),
    local: row.flag('local'),
  });
  lineOptions(entry.options);
  // Vault creates the salt with the first hash.
  const salt = await item.source.get(`audit/${uuid}/salt`);
  await addAuditEntry(item.tx, { ...entry, uuid, salt: salt?.length ? text(salt) : entry.salt });
  if (row.text('table') === 'audit-config')
    item.note(
      path,
      "the source's configuration file declares this device; in Holdfast, manage it through sys/audit",
    );
  const sink = sinkOf(entry);
  if (sink !== undefined)
    item.note(
      path,
      `every node must be able to write to ${sink}; while no audit device works, only sys/audit is served`,
    );
  row.ignore('accessor', 'backend_aware_uuid', 'namespace_id').mustBeTaken();
}

function keptOptions(item: Item, path: string, options: AuditEntry['options']): AuditEntry['options'] {
  const kept = new Map(Object.entries(options));
  for (const name of DROPPED_OPTIONS) {
    if (name === 'format' && kept.get(name) === 'json') continue;
    if (kept.get(name))
      item.note(path, `restored without the option ${name}: it logs every entry as a line of JSON`);
    kept.delete(name);
  }
  return Object.fromEntries(kept);
}

/** Returns a device's destination, or undefined for one that every host has. */
function sinkOf({ type, options }: AuditEntry): string | undefined {
  if (type === 'syslog') return 'its syslog';
  const sink = type === 'socket' ? options['address'] : (options['file_path'] ?? options['path']);
  return /^(?:stdout|stderr|discard)$/i.test(sink ?? '') ? undefined : sink;
}

async function convertHeaders(item: Item): Promise<void> {
  const headers = item.stored();
  for (const name of headers.names()) {
    const hmac = headers.object(name).flag('hmac');
    await item.part(`config/auditing/request-headers/${name}`, async () => {
      await setAuditedHeader(item.tx, name, { hmac });
    });
  }
}
