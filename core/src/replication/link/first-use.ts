/**
 * Records that a feature is in use, and which build first used it. A feature is a flag in the data that older versions refuse to
 * open (`ledger/features.ts`).
 */

import type { Env } from '../../base/env.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { type Feature, featureKey, LOCAL_MARK, SHARED_MARK } from '../../storage/ledger/features.ts';
import { buildOf } from './program.ts';

/** The entry of a feature. `time` is Unix time in ms. */
export type FirstUse = { readonly time: number; readonly software: string };

type Program = { readonly env: Env; readonly config: Parameters<typeof buildOf>[0] };

export function firstUseOf({ env, config }: Program): FirstUse {
  return { time: env.clock.now(), software: buildOf(config) };
}

/**
 * Records the first use of `feature`, unless it is already in use. Callers normally go through the version gate, which first
 * checks that all nodes and secondaries support it. Call it directly only for a restriction that cannot wait: older nodes and
 * secondaries then stop.
 */
export async function storeFirstUse(program: Program, tx: Tx, feature: Feature): Promise<void> {
  if ((await tx.get(featureKey(feature))) !== undefined) return;
  putJson(tx, featureKey(feature), firstUseOf(program));
  tx.afterCommit(() =>
    program.env.log
      .named('core')
      .write('info', 'a feature is now in use; older versions refuse this data', { feature }),
  );
}

/** Marks the data, so that versions before 0.5.0 refuse it. A performance secondary gets the shared mark from its primary. */
export async function markData(program: Program, tx: Tx): Promise<void> {
  for (const mark of (await isSetReadOnly(tx)) ? [LOCAL_MARK] : [LOCAL_MARK, SHARED_MARK])
    if ((await tx.get(featureKey(mark))) === undefined) putJson(tx, featureKey(mark), firstUseOf(program));
}
