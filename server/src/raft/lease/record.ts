/** The key in etcd that decides who holds the leader lease of a Raft cluster. */
import type { LeaseRecord } from '@holdfast/core/cluster/lease/quorum/ports';
import { hasRevision, hasValue, type KeyValue } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { RAFT_PREFIX } from '../../storage/etcd/layout.ts';

const key = Buffer.from(`${RAFT_PREFIX}leader`);
/** Options for a linearizable read. The timeout is longer than an election, so a read that exceeds it has no quorum. */
export const QUORUM_READ = { timeoutMs: 3000, repeatable: true, repeatAfterMs: 300 } as const;
/** A write waits for several fsyncs, however slow they are. */
const WRITE = { timeoutMs: 10_000, repeatable: true, repeatAfterMs: 1000 } as const;

/** Returns read and compare-and-swap operations on that key. */
export function leaseRecord(client: EtcdClient): LeaseRecord {
  return {
    read: async () => textOf((await client.range({ key }, QUORUM_READ)).kvs[0]),
    async swap(before, next) {
      // Values are compared, because a member that has diverged counts other revisions.
      const compare = [
        before === undefined ? hasRevision(key, 0) : hasValue(key, Buffer.from(before, 'latin1')),
      ];
      const success = [{ put: { key, value: Buffer.from(next, 'latin1') } }];
      const { succeeded, responses } = await client.txn(
        { compare, success, failure: [{ range: { key } }] },
        WRITE,
      );
      // An earlier attempt may have written it.
      return succeeded || textOf(responses[0]?.range?.kvs[0]) === next;
    },
  };
}

/** The value is ASCII. Latin-1 keeps every byte of a damaged one for the comparison. */
function textOf(row: KeyValue | undefined): string | undefined {
  return row && Buffer.from(row.value).toString('latin1');
}
