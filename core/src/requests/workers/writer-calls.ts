/**
 * Request workers are threads that serve requests, and call the main thread for every read and commit. `publisher` sends them the
 * node's state and their grant, which is their permission to serve. Returns the handlers that the writer (the main thread) runs
 * for the calls of its request workers. All state that requests share stays on this thread, so it behaves as without workers.
 * `needsWriter` makes the worker hand the whole request over.
 */

import type { Bytes } from '../../base/bytes.ts';
import { NeedsWriter, needsWriter, Refusal } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import { LEASE_PREFIX } from '../../model/tokens/keys.ts';
import type { KeyStatus } from '../../storage/barrier/barrier.ts';
import { termOf } from '../../storage/barrier/envelope.ts';
import { isSetKey } from '../../storage/barrier/set-keys.ts';
import { FencedError } from '../../storage/engine/engine.ts';
import { indexHeader } from '../kernel/consistency/headers.ts';
import type { Core } from '../kernel/core.ts';
import { awaitConfirmedRole } from '../kernel/pipeline.ts';
import { type NewLease, RoleNeeded } from '../kernel/quotas/lease-quotas.ts';
import { admit, admitUnderLease, routingFacts } from '../kernel/routing/admission.ts';
import type { WriterNode } from '../serving/request-workers.ts';
import { type PackedWrites, unpackWrites, type WriterCalls } from './calls.ts';
import type { Publisher } from './publisher.ts';

export function writerCalls(
  { core, rateLimits, scope, standby }: WriterNode,
  publisher: Publisher,
): WriterCalls {
  const { barrier, replication, ha, leaseQuotas } = core;
  const { access } = publisher;
  /** After a failed read the writer runs the request itself, and reports the error that it gets. */
  const reading = <T>(read: Promise<T>) => ha.database.orUnreachable(read).catch(needsWriter);
  const headers = new IndexHeaders(core);
  return {
    open: async (session) => publisher.factsOf(session),
    renew: async () => publisher.renew(),

    get: (key) => reading(barrier.ledger.begin().get(key)).then(withOwnBuffer),
    sharedIndex: async () => access.sharedIndex(),
    getUnchecked: (key) => reading(access.getUnchecked(key)).then(withOwnBuffer),

    async keys(range, writes) {
      const transaction = barrier.ledger.begin();
      unpackWrites(writes, transaction);
      return (await reading(transaction.range(range))).map(({ key }) => key);
    },

    async commit(sequence, reads, ranges, ...writes) {
      if (barrier.sealed() || usesRetiredKey(barrier.keyStatus(), writes)) needsWriter();
      const transaction = access.resume(sequence, reads, ranges);
      unpackWrites(writes, transaction);
      const leases = leaseQuotas.isInUse() ? newLeases(writes) : [];
      try {
        if (leases.length > 0) await leaseQuotas.reserve(leases, [], '');
        await barrier.commitEncrypted(transaction);
      } catch (failure) {
        publisher.publish();
        if (failure instanceof RoleNeeded) needsWriter();
        throw failure instanceof Refusal || failure instanceof FencedError ? new NeedsWriter() : failure;
      } finally {
        leaseQuotas.release(leases);
      }
    },

    async settled() {
      await reading(access.settled());
      publisher.publish();
    },

    async confirmServing(path, hasCommitted) {
      const routed = { path, declaration: undefined };
      await awaitConfirmedRole(core);
      if (core.nodeState() === 'fenced') admit(core, routed, routingFacts(core));
      if (!hasCommitted && replication.isOutOfService())
        await admitUnderLease(core, routed, routingFacts(core));
    },

    async catchUp({ reads }) {
      // Abort with the grant: a takeover waits for the workers, and must not wait for a catch-up with a leader that is gone.
      await orAborted((standby ?? needsWriter()).catchUp(reads), publisher.signal).finally(() =>
        publisher.renew(),
      );
    },

    confirmRead: async (read) => (standby ?? needsWriter()).confirm(read),
    follow: () => reading(barrier.ledger.validate(barrier.ledger.begin())),

    indexHeader: () => headers.current(),
    audit: (deviceUuid, lines) => core.audit.writeRelayed(deviceUuid, lines),

    async countRequest(charges) {
      await scope.edge.current();
      return rateLimits.take(charges);
    },

    checkLeases: (leases, path) => leaseQuotas.reserve(leases, [], path),
    hasFailedLogins: async (attempt) => core.lockout.hasFailures(attempt),
    admit: (demands) => replication.guard.admit(demands),
    confirm: (demands, isRepeatable) => replication.guard.confirm(demands, isRepeatable),
    beforeUse: (read, demand) => replication.keys.beforeUse(read, demand),
    unprotected: (read) => replication.keys.unprotectedAmong(read),
  };
}

/**
 * Returns the leases that a commit creates; a worker writes a lease for no other reason. The writer runs the request again if it
 * needs the login role, or the quota is full.
 */
function newLeases([keys, lengths]: PackedWrites): readonly NewLease[] {
  return keys
    .filter((key, at) => key.startsWith(LEASE_PREFIX) && (lengths[at] ?? -1) >= 0)
    .map((key) => ({ id: key.slice(LEASE_PREFIX.length), role: undefined }));
}

/**
 * Whether a commit was encrypted with a retired key. A request keeps its worker's keyring across a rotation, and the retired key
 * may have leaked (R55).
 */
function usesRetiredKey({ term, set }: KeyStatus, writes: PackedWrites): boolean {
  let isRetired = false;
  unpackWrites(writes, {
    put(key, value) {
      isRetired ||= termOf(value) !== (set !== undefined && isSetKey(key) ? set.term : term);
    },
    delete: () => undefined,
  });
  return isRetired;
}

/** Copies a view into its own buffer, because it would otherwise be cloned with all of the underlying one. */
function withOwnBuffer(value: Bytes | undefined): Bytes | undefined {
  return value && value.length < value.buffer.byteLength ? new Uint8Array(value) : value;
}

/** Computes the `X-Vault-Index` response header once for each WAL index, so the writes of one group commit share it. */
class IndexHeaders {
  readonly #core: Core;
  #last: { readonly index: number; readonly value: Promise<string | undefined> } | undefined;

  constructor(core: Core) {
    this.#core = core;
  }

  current(): Promise<string | undefined> {
    const { index } = this.#core.barrier.ledger.head();
    if (this.#last?.index === index) return this.#last.value;
    const value = indexHeader(this.#core, 0);
    this.#last = { index, value };
    value.catch(() => {
      this.#last = undefined;
    });
    return value;
  }
}
