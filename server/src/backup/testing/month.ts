/** The files of a month of backups. A real cluster writes and merges them, under a clock that skips from minute to minute. */
import assert from 'node:assert/strict';
import { Archiver } from '@holdfast/core/backup/archiver';
import type { BackupDeps, Destination } from '@holdfast/core/backup/deps';
import { Merger } from '@holdfast/core/backup/merger';
import { DEFAULTS, type GivenSettings, mergeSettings } from '@holdfast/core/backup/settings';
import { type Bytes, concat } from '@holdfast/core/base/bytes';
import { pageOf } from '@holdfast/core/testing/backup-edge';
import type { Cleanup } from '../../../../tools/cluster/workspace.ts';
import { DR, sites } from './sites.ts';

const MINUTE_MS = 60_000;
const DAY_MINUTES = 1440;

export type MonthOptions = {
  readonly days: number;
  /** The time between two writes, each of which gets an incremental backup. */
  readonly everyMinutes: number;
  readonly secrets: number;
  /** The destination that the last files name as that of the backup `main`. */
  readonly settings: GivenSettings;
  readonly progress?: (day: number) => void;
};

export type Month = {
  /** What a destination holds that allows deletes, and what one holds that denies them. */
  readonly files: ReadonlyMap<string, Bytes>;
  readonly written: ReadonlyMap<string, Bytes>;
  readonly keys: { readonly key: string; readonly token: string };
  /** For each day, a time just before its next full backup, and the secret that was written last by then. */
  readonly dayEnds: readonly { readonly time: string; readonly path: string; readonly value: string }[];
};

/** The secrets are in the KV version 2 mount `apps`. The month ends now. */
export async function writeMonth(t: Cleanup, options: MonthOptions): Promise<Month> {
  const { days, everyMinutes, secrets } = options;
  const world = sites(t);
  const [files, written] = [new Map<string, Bytes>(), new Map<string, Bytes>()];
  const edge = { ...world.edge, destination: async () => destinationIn(files, written) };
  const site = await world.start('month', { backupEdge: edge });
  const { core } = site.vault;
  world.pass(Date.now() - days * DAY_MINUTES * MINUTE_MS - core.env.clock.now());
  const end = Date.now();
  const given = { ...options.settings, retain: days + 1 };
  const settings = mergeSettings(DEFAULTS, given);
  const unused = () => assert.fail('a month of backups has no drill');
  const deps: BackupDeps = { ...core, edge, otherNodes: () => [], createAudit: unused, createCopy: unused };
  const { signal } = new AbortController();
  const archiver = new Archiver(deps, settings, signal, { isLost: () => false, isCorrupt: () => false });
  const merger = new Merger(deps, settings, archiver, (_, reason) => assert.equal(reason, undefined), signal);
  const write = async (n: number) => {
    const [path, value] = [`apps/data/service-${n % secrets}`, `${n}`.padEnd(300, '.')];
    await site.call('POST', path, { data: { value } });
    return { path, value };
  };
  await site.call('POST', 'sys/mounts/apps', { type: 'kv-v2' });
  for (let n = 0; n < secrets; n++) await write(n);
  await archiver.refreshCatalog();
  const dayEnds: Month['dayEnds'][number][] = [];
  for (let minute = 0; minute < days * DAY_MINUTES; minute += everyMinutes) {
    if (minute % DAY_MINUTES === 0) {
      options.progress?.(minute / DAY_MINUTES + 1);
      await archiver.fullBackup(() => undefined);
    }
    const last = await write(secrets + minute / everyMinutes);
    const due = end - (days * DAY_MINUTES - minute - everyMinutes) * MINUTE_MS;
    const time = world.pass(Math.max(2, due - core.env.clock.now()));
    await archiver.incrementalBackup(false);
    if ((minute + everyMinutes) % DAY_MINUTES === 0) dayEnds.push({ time, ...last });
    if (minute % (60 * everyMinutes) !== 0) continue;
    await archiver.refreshCatalog();
    while (merger.isDue()) await merger.step();
  }
  await site.call('POST', `${DR}/backup/config/main`, given);
  await site.task('run');
  await site.vault.close();
  return { files, written, keys: site.keys, dayEnds };
}

function destinationIn(files: Map<string, Bytes>, written: Map<string, Bytes>): Destination {
  return {
    parallel: 4,
    list: async (prefix, after) =>
      pageOf(
        files.entries().map(([name, { length }]) => [name, length] as const),
        prefix,
        after,
      ),
    async put(name, { bytes }) {
      const content = concat(...(await Array.fromAsync(bytes)));
      for (const map of [files, written]) map.set(name, content);
    },
    async *get({ name }) {
      yield files.get(name) ?? assert.fail(name);
    },
    delete: async (name) => void files.delete(name),
  };
}
