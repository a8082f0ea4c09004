/**
 * The substitute for a node's seal while it has no storage to read: when it is joining, connecting or removed. A connecting node
 * is a member that has yet to catch up with a quorum. The substitute answers sys/seal-status and sys/unseal from `HeldKeys`,
 * which collects the root key with a copy of the seal configuration.
 */
import { Refusal } from '../../base/refusal.ts';
import type { SealStandIn, SealStatus } from '../../storage/seal/control.ts';
import type { HeldKeys } from './held-keys.ts';
import type { Joiner } from './join/joiner.ts';
import { type Lifecycle, REMOVED } from './lifecycle.ts';
import { CONNECTING_MS } from './local-vault.ts';

/** How long a request waits for the join that it has started, ms. Vault's clients give up after 60 s. */
const JOIN_WAIT_MS_MAX = 30_000;

const MAY_BE_STALE =
  'this node has not caught up with its Raft cluster. If the keys were replaced while it was down, start a quorum of the nodes, and submit the new keys again';

/** Returns the substitute seal for the node's current state, or undefined if its real seal is in use. */
export function standInOf(life: Lifecycle): SealStandIn | undefined {
  const { state } = life;
  switch (state.kind) {
    case 'joining':
      return joiningSeal(life, state.joiner);
    case 'connecting':
      return connectingSeal(life, state.keys);
    case 'removed':
      return removedSeal(state.keys);
    default:
      return undefined;
  }
}

/** Resolves when the node is a member, or the join takes long. Rejects when the cluster or the key service refuses. */
export async function awaitJoin(life: Lifecycle, joiner: Joiner): Promise<void> {
  const before = joiner.refusal;
  const isUnderWay = () => life.state.kind === 'joining' || life.state.kind === 'connecting';
  await life.until(() => joiner.refusal !== before || !isUnderWay(), JOIN_WAIT_MS_MAX);
  if (joiner.refusal !== undefined && joiner.refusal !== before) throw joiner.refusal;
}

function joiningSeal(life: Lifecycle, joiner: Joiner): SealStandIn {
  const { keys } = joiner;
  return {
    // Until the key service has given the root key, the seal has the better explanation.
    status: () => (keys.rootKey === undefined ? keys.status(true) : withoutReason(keys.status(true))),
    reason: () => joiner.reason(),
    async unseal(share, options) {
      await keys.submit(share, options, life.signal);
      if (keys.rootKey === undefined) return;
      joiner.wake();
      await awaitJoin(life, joiner);
    },
    reset: () => keys.forget(),
  };
}

function connectingSeal(life: Lifecycle, keys: HeldKeys): SealStandIn {
  return {
    status: () => keys.status(keys.rootKey === undefined),
    reason: () => undefined,
    async unseal(share, options) {
      // The cluster may have got new keys while this node was down. Its storage knows, if that opens soon.
      if (!keys.knows(share)) await life.until(() => !keys.isCollecting(), CONNECTING_MS);
      await keys.submit(share, options, life.signal).catch((error: unknown) => {
        if (!(error instanceof Refusal) || error.status !== 400 || !keys.isCollecting() || keys.knows(share))
          throw error;
        throw new Refusal(400, [...error.errors, MAY_BE_STALE]);
      });
    },
    reset: () => keys.reset(),
  };
}

function removedSeal(keys: HeldKeys): SealStandIn {
  return {
    status: () => withoutReason(keys.status(true)),
    reason: () => REMOVED,
    // Vault's status and text.
    unseal: () => Promise.reject(new Refusal(500, 'node was removed from a HA cluster')),
    reset: () => undefined,
  };
}

function withoutReason(status: SealStatus): SealStatus {
  if (status.auto === undefined) return status;
  const { why: _why, ...auto } = status.auto;
  return { ...status, auto };
}
