/**
 * The request steps that make a read on a performance standby node as consistent as one on the active node. A `Pass` is the state
 * of one request.
 *
 * Invariant: until `confirmRead` has passed, a request has had no effect here, and any failed check forwards the whole request to
 * the active node. After that it is audited and answered here.
 */
import { assert } from '../../../base/assert.ts';
import { notActive } from '../../../base/refusal.ts';
import { loadProgress } from '../../../replication/performance/rows.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { needsSecondaries } from '../durability/await-secondaries.ts';
import type { Pass } from '../matrix/pass.ts';
import { lacksRequiredState } from './headers.ts';
import { lacksLateWrite } from './late-write.ts';

/** What the pipeline needs from a performance standby. A rejection sends the request to the active node. */
export interface ReadSource {
  /** Resolves when every write that was acknowledged before the call is here, and the settings have followed it. */
  catchUp(): Promise<void>;
  /**
   * Inside the gate, before the response: resolves if the node may still serve, and no entry of `read` is key material that the
   * DR secondaries have not confirmed.
   */
  confirm(read: readonly string[]): Promise<void>;
}

/**
 * On a performance secondary: forwards the request to the active node if shared data that it needs has not arrived, because only
 * that node can wait for it.
 */
export async function confirmSharedData({ core, request, tx }: Pass): Promise<void> {
  if (core.replication.performance.mode() !== 'secondary') return;
  assert(tx !== undefined, 'the position is read in the transaction of the request');
  const root = inNamespace(tx, undefined);
  if ((await loadProgress(root)).partial || (await lacksLateWrite(core, root))) notActive();
  if (await lacksRequiredState(core, request, root)) notActive();
}

/** Confirms that this standby node may serve the read. Otherwise the request goes to the active node. */
export async function confirmRead(pass: Pass): Promise<void> {
  assert(pass.standby !== undefined, 'only a standby node confirms a read');
  if (pass.isReadConfirmed) return;
  // A refused request takes a use of its token too.
  if ((pass.caller?.token.numUses ?? 0) > 0 || needsSecondaries(pass)) notActive();
  await pass.standby.confirm(pass.touched?.read ?? []).catch(notActive);
  pass.isReadConfirmed = true;
}
