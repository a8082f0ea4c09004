import type { Bytes } from '@holdfast/core/base/bytes';
import type { Frame } from '@holdfast/core/replication/performance/protocol/frames';
import { KEYRING_KEY } from '@holdfast/core/storage/barrier/barrier';
import { CANARY } from '../actors/client.ts';
import { primaryOf } from '../actors/performance/commands.ts';
import { dataOf, succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { PerformanceSet, SharedMount } from '../world/performance-set.ts';
import type { SetInvariant, Transmission } from './checker.ts';

/** A service token, or a value that the clients of the local mounts write. */
const LOCAL_TEXT = new RegExp(`hvs\\.[\\w-]{20}|${CANARY}\\d`);
const LOCAL_KEY = /^(?!shared\/)|\/(token\/(id|accessor)|lease\/id|cubbyhole)\//;
/** How long a purge waits for a DR secondary that is not connected, ms. */
const PURGE_DELAY_MS_MAX = 30_000;
const POLL_MS = 1000;

export const R39: SetInvariant = {
  id: 'R39',
  sentence:
    'No service token, lease or local entry reaches another cluster of a performance replication set, and no filtered entry reaches its secondary.',
  watch(set) {
    const { environment, entries } = set;
    const violate = (text: string) => environment.violate('R39', text);
    /** When each connection carried its first frame. */
    const opened = new Map<number, number>();
    return {
      performanceSent(transmission) {
        const { from, to, connection, bytes, frame } = transmission;
        if (!opened.has(connection)) opened.set(connection, environment.now);
        const shown = Buffer.from(bytes).toString('latin1');
        if (LOCAL_TEXT.test(shown)) violate(`a ${frame.kind} from ${from} shows a token or a local secret`);
        if (set.regionOf({ name: to }) === set.filtered && shown.includes(`${CANARY}eu`))
          violate(`a ${frame.kind} from ${from} shows ${to} a filtered secret`);
        for (const { key, value } of entriesIn(frame)) {
          if (LOCAL_KEY.test(key) || key === KEYRING_KEY || LOCAL_TEXT.test(entries.text(value)))
            violate(`${from} sent ${key} to ${to}`);
          else if (isWithheld(set, transmission, key, value, opened.get(connection) ?? 0))
            violate(`${from} sent ${key} to ${to} against the filter`);
        }
      },
      committed({ disk, writes }) {
        const region = set.regionOf(disk);
        for (const { key: row, value } of writes) {
          const entry = row.includes('/data/') ? entries.of(value) : undefined;
          if (entry !== undefined && LOCAL_KEY.test(entry.key) && set.regionOf(entry.author) !== region)
            violate(`${disk.name} stores ${entry.key} of ${entry.author.name}`);
          if (region === set.filtered && value !== undefined && names(set, 'eu', row, value))
            violate(`${disk.name} stores a key of the filtered mount in ${row}`);
        }
      },
      async phaseEnded(phase) {
        const primary = primaryOf(set);
        if (phase !== 'cold-restart' || primary === undefined) return;
        if (set.withheldSince(primary, set.filtered, 'flex') === undefined) return;
        const end = environment.now + PURGE_DELAY_MS_MAX;
        for (const machine of set.filtered.world.machines) {
          const { name, disk } = machine;
          while (environment.now < end && (await isPurgePending(machine)))
            await environment.scheduler.sleep(POLL_MS);
          for (const [row, value] of disk.rows.entries('', undefined))
            if (names(set, 'flex', row, value))
              return violate(`${name} keeps a key of a mount that was taken away in ${row}`);
        }
      },
      answered(machine, request, reply) {
        if (set.callOf(request)?.kind === 'foreign-token' && succeeded(reply))
          violate(`${machine.name} accepts a service token of another region`);
      },
    };
  },
};

async function isPurgePending(machine: Machine): Promise<boolean> {
  return (
    dataOf(await machine.call('read', 'sys/replication/performance/status'))['filter_purge'] === 'pending'
  );
}

/** The values of WAL rows hold keys too. */
function names(set: PerformanceSet, mount: SharedMount, row: string, value: Bytes): boolean {
  const prefix = `shared/logical/${set.uuids.get(mount)}/`;
  return row.includes(prefix) || Buffer.from(value).includes(prefix);
}

function entriesIn(frame: Frame): readonly { readonly key: string; readonly value: Bytes | undefined }[] {
  if (frame.kind === 'changes') return frame.writes;
  return frame.kind === 'entries-answer' ? frame.entries : [];
}

/** An entry from before a change of the filter may be on its way already, on a connection from before that change. */
function isWithheld(
  set: PerformanceSet,
  { from, to }: Transmission,
  key: string,
  value: Bytes | undefined,
  openedAt: number,
): boolean {
  const mount = set.mountOf(key);
  const since = mount && set.withheldSince({ name: from }, set.regionOf({ name: to }), mount);
  if (since === undefined) return false;
  return openedAt > since.time || (set.entries.of(value)?.fact?.time ?? 0) > since.time;
}
