/**
 * Exports audit devices and audited headers to Vault or OpenBao (the target). A server that can open no audit device serves
 * nothing, so the target enables each one itself, before the snapshot. The export then gives it Holdfast's salt, so that old and
 * new logs have the same hashes. In the dry run, `item.prepare` records the request with which the CLI enables the device there.
 */
import { boolOption } from '../../../model/audit/options.ts';
import type { AuditEntry } from '../../../model/audit/table.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';
import { rowsOfTable } from './mount-rows.ts';

export const AUDIT_EXPORTS: readonly ExportSection[] = [
  { keys: 'shared/core/audit', export: exportTable, ifLeftOut: 'nothing' },
  { keys: 'local/core/audit', export: exportTable, ifLeftOut: 'nothing' },
  {
    keys: 'shared/core/audited-headers',
    path: 'config/auditing/request-headers',
    export: exportHeaders,
    ifLeftOut: 'nothing',
  },
];

/** Options that the free editions of Vault and OpenBao lack. */
const SELECTING_OPTIONS: readonly string[] = ['filter', 'exclude', 'fallback'];

async function exportTable(item: ExportItem): Promise<void> {
  for (const entry of item.json<readonly AuditEntry[]>()) {
    const path = `audit/${entry.path.slice(0, -1)}`;
    await item.part(path, () => exportDevice(item, path, entry));
  }
}

async function exportDevice(item: ExportItem, path: string, entry: AuditEntry): Promise<void> {
  const body = fieldsOf(entry, {
    path: { omitted: 'in the path' },
    type: 'type',
    description: 'description',
    options: (options) => ({
      options: Object.fromEntries(
        Object.entries(options).filter(([name]) => !SELECTING_OPTIONS.includes(name)),
      ),
    }),
    local: 'local',
    uuid: { omitted: "the target's device has its own" },
    salt: { omitted: 'it is an entry of its own' },
    format: { omitted: 'it follows from the options' },
  });
  const dropped = SELECTING_OPTIONS.filter((name) => entry.options[name]);
  if (dropped.length > 0)
    item.report(
      'note',
      `the target has no option ${dropped.join(', ')}, so the device logs every entry whole`,
      path,
    );
  if (boolOption(entry.options, 'log_raw', false))
    item.report(
      'warning',
      'it has log_raw, so on both servers it logs the secrets that the verification reads',
      path,
    );
  const own = await deviceInTarget(item, entry.path);
  if (own !== undefined) item.put(`audit/${own.text('uuid')}/salt`, entry.salt);
  else if (!item.target.has('audit', entry.type))
    throw new Unconvertible(
      'the target takes audit devices only from its configuration file: declare one with this path there',
    );
  else if (item.isDryRun) item.prepare(`sys/${path}`, body);
  else throw new Unconvertible('the device is not enabled in the target');
}

/** Returns the row of the audit device that the target already has at `path`. */
async function deviceInTarget({ env, target }: ExportItem, path: string): Promise<Stored | undefined> {
  for (const key of ['core/audit', 'core/local-audit']) {
    const table = await target.initial.get(key);
    const row = table && (await rowsOfTable(env, table)).find((one) => one.text('path') === path);
    if (row !== undefined) return row;
  }
  return undefined;
}

async function exportHeaders(item: ExportItem): Promise<void> {
  const headers = Object.entries(item.json<Readonly<Record<string, { readonly hmac: boolean }>>>());
  item.put(
    'sys/audited-headers-config/audited-headers',
    Object.fromEntries(headers.map(([name, one]) => [name, fieldsOf(one, { hmac: 'hmac' })])),
  );
  item.verify('config/auditing/request-headers');
}
