/**
 * Lets commands wait for, or refuse during, the migration that `primary/enable` starts. That migration moves cluster-local
 * entries out of the replicated `shared/` prefix.
 */

import { Refusal } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { loadMigration } from '../../../model/mounts/layout.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps } from '../deps.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

/** How long `enable` waits for the migration, ms. Scripts ask for an activation token as soon as it responds. */
const MIGRATION_WAIT_MS = 10_000;

/** Waits for the migration, and returns whether it ended in time. */
export async function awaitMigration({ env, barrier }: PerformanceDeps): Promise<boolean> {
  const waiting = createScope();
  const end = () => void waiting.end();
  env.timers.sleep(MIGRATION_WAIT_MS, waiting.signal).then(end, end);
  try {
    while (!waiting.signal.aborted) {
      const { index } = barrier.ledger.head();
      if ((await barrier.read(loadMigration)) === undefined) return true;
      await barrier.ledger.advanced(index, waiting.signal).catch(end);
    }
    return false;
  } finally {
    end();
  }
}

/** Throws Refusal 503 during the migration, while `shared/` may still hold cluster-local entries that only this cluster can move. */
export async function refuseWhileMigrating(tx: ReadTx): Promise<void> {
  if ((await loadMigration(tx)) !== undefined) throw new Refusal(503, PERFORMANCE_TEXT.migrating);
}
