/** What the writer does for its workers. All state that requests share is here, and so behaves as with one thread. */
import type { Bytes } from '../base/bytes.ts';
import { Refusal } from '../base/refusal.ts';
import { admit, admitUnderLease, routingFacts } from '../kernel/admission.ts';
import { indexHeader } from '../kernel/consistency/headers.ts';
import type { Core } from '../kernel/core.ts';
import { settled } from '../kernel/pipeline.ts';
import type { WriterNode } from '../node/request-workers.ts';
import { FencedError } from '../storage/engine.ts';
import { unpackWrites, type WriterCalls } from './calls.ts';
import { NeedsWriter, needsWriter } from './failures.ts';
import type { Publisher } from './publisher.ts';

export function writerCalls({ core, rateLimits, scope }: WriterNode, publisher: Publisher): WriterCalls {
  const { barrier, replication, ha } = core;
  const { access } = publisher;
  /** After a failed read the writer runs the request itself, and reports what it meets. */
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
      const transaction = access.resume(sequence, reads, ranges);
      unpackWrites(writes, transaction);
      try {
        await barrier.commitEncrypted(transaction);
      } catch (failure) {
        publisher.publish();
        throw failure instanceof Refusal || failure instanceof FencedError ? new NeedsWriter() : failure;
      }
    },

    async settled() {
      await reading(access.settled());
      publisher.publish();
    },

    async confirmServing(path, hasCommitted) {
      const routed = { path, declaration: undefined };
      await settled(core);
      if (core.nodeState() === 'fenced') admit(core, routed, routingFacts(core));
      if (!hasCommitted && replication.isOutOfService())
        await admitUnderLease(core, routed, routingFacts(core));
    },

    indexHeader: () => headers.current(),
    audit: (deviceUuid, lines) => core.audit.writeRelayed(deviceUuid, lines),

    async countRequest(path, remoteAddress) {
      await scope.edge.current();
      return rateLimits.take({ path, remoteAddress });
    },

    hasFailedLogins: async (attempt) => core.lockout.hasFailures(attempt),
    admit: (demands) => replication.guard.admit(demands),
    confirm: (demands) => replication.guard.confirm(demands),
    beforeUse: (read, demand) => replication.keys.beforeUse(read, demand),
    unprotected: (read) => replication.keys.unprotectedAmong(read),
  };
}

/** A view would be cloned with all of its buffer. */
function withOwnBuffer(value: Bytes | undefined): Bytes | undefined {
  return value && value.length < value.buffer.byteLength ? new Uint8Array(value) : value;
}

/** The writes of one group commit share a header. */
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
