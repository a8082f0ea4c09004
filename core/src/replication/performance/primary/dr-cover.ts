/**
 * What a performance primary waits for when it is a DR primary too. A secondary serves whatever it receives, so nothing is
 * sent before this cluster would rely on it:
 *
 *   key material         until this cluster may use it (R34); in synchronous mode that may take as long as the DR outage
 *   a synchronous write  until the DR secondaries have it, or its writer was told that they do not
 *   everything           until the startup check has ended (R8), and never while `stop_reads` is in effect
 */

import type { Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { stopsReads } from '../../dr/safety/stop-reads.ts';
import type { Demand } from '../../dr/safety/write-guard.ts';
import type { PerformanceDeps } from '../deps.ts';
import { mountOfKey } from '../selection.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

/** Between two checks of key material that is still unconfirmed, ms. */
const UNCONFIRMED_MS = 100;

/** Fault when this cluster serves no reads. */
export async function awaitService({ dr }: PerformanceDeps, signal: Signal): Promise<void> {
  const settled = dr.state.settled();
  if (settled !== undefined) await orAborted(settled, signal);
  if (dr.state.role() === 'fenced' || stopsReads(dr.guard)) throw new Fault(PERFORMANCE_TEXT.outOfService);
}

/** Resolves when the writes of `keys`, or of all keys, up to the WAL entry `last` may be sent. Throws as `awaitService`. */
export async function awaitDrCover(
  deps: PerformanceDeps,
  keys: readonly string[] | undefined,
  last: Pick<Head, 'index' | 'time'>,
  signal: Signal,
): Promise<void> {
  if (deps.drMode() !== 'primary') return;
  const { guard, keys: keyGuard } = deps.dr;
  if ((await guard.mostWanted()) > 0) {
    const demands = await (keys === undefined ? guard.strictest() : demandsOf(deps, keys));
    await orAborted(guard.awaitOutcome(demands, last), signal);
  }
  while (!keyGuard.isIdle && !(await orAborted(keyGuard.mayBeUsed(keys), signal)))
    await deps.env.timers.sleep(UNCONFIRMED_MS, signal);
  await awaitService(deps, signal);
}

/** For a restriction that is written while every DR secondary is away. */
export async function unreplicatedWarning({ dr }: PerformanceDeps): Promise<string | undefined> {
  const hasSecondary = (await dr.keys.members()).some(({ isSecondary }) => isSecondary);
  return hasSecondary && dr.guard.following().length === 0 ? PERFORMANCE_TEXT.notOnDrSecondary : undefined;
}

function demandsOf({ barrier }: PerformanceDeps, keys: readonly string[]): Promise<readonly Demand[]> {
  return barrier.read(async (tx) => {
    const demands: Demand[] = [];
    for (const uuid of new Set(keys.map(mountOfKey))) {
      const mount =
        uuid === undefined
          ? undefined
          : ((await mountByUuid(tx, { table: 'mounts', local: false }, uuid)) ??
            (await mountByUuid(tx, { table: 'auth', local: false }, uuid)));
      demands.push({ path: mount ? mountRequestPath(mount) : '', secondaries: mount?.config.durability });
    }
    return demands;
  });
}
