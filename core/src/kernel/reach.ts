/** Runs what reaches beyond the cluster: with a deadline, and no longer than this node has its role. */
import type { Store } from '../barrier/store.ts';
import { viewOf } from '../barrier/view.ts';
import type { Env, Signal } from '../base/env.ts';
import type { Outside } from '../base/outside.ts';
import { Refusal } from '../base/refusal.ts';
import type { EpochStart } from '../logical/context.ts';
import type { Reach, World } from '../logical/reach.ts';
import { createScope, orAborted } from '../replication/scope.ts';

/** Clients of Vault wait 60 s for an answer, and try again after a 5xx. */
export const REACH_MS_MAX = 30_000;

const LATE = `the request took longer than ${REACH_MS_MAX / 1000} s: a server outside of this cluster is slow, or this one is busy`;

export type ReachDeps = {
  readonly env: Env;
  readonly store: Store;
  readonly outside: Outside;
  /** Aborted when this node leaves its role. */
  readonly role: Signal;
  readonly epochs?: () => readonly EpochStart[];
};

export function createReach({ env, store, outside, role, epochs = () => [] }: ReachDeps): Reach {
  return async (storage, work) => {
    const scope = createScope(role);
    const { signal } = scope;
    const read: World['read'] = (reading) => store.read((tx) => reading(viewOf(tx, storage)));
    const readAll: World['readAll'] = (reading) => store.read(reading);
    const writeAll: World['writeAll'] = (writing) => store.transact(writing);
    const write: World['write'] = (writing) => store.transact((tx) => writing(viewOf(tx, storage)));
    let late = false;
    const deadline = env.timers.sleep(REACH_MS_MAX, signal).then(
      () => {
        late = true;
        throw new Refusal(504, LATE);
      },
      () => new Promise<never>(() => undefined),
    );
    try {
      return await Promise.race([
        orAborted(
          work({ env, outside, signal, turn: storage, epochs, read, readAll, write, writeAll }),
          signal,
        ),
        deadline,
      ]);
    } catch (failure) {
      if (role.aborted && !late) throw roleLeft();
      throw failure;
    } finally {
      await scope.end();
    }
  };
}

/** What a request hears that has to be sent again. */
export function roleLeft(): Refusal {
  return new Refusal(503, 'this node is changing its role; try again');
}
