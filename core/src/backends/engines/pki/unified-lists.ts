/**
 * The LIST endpoints certs/unified-revoked and certs/revocation-queue. The first lists the revocations of all clusters of a
 * performance replication set. The second lists requests that another cluster revoke a certificate. Both include what this
 * cluster has not yet reported to the primary.
 */

import { paceOf } from '../../../base/pace.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Page } from '../../../model/logical/page.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { withColons } from './encoding.ts';
import { keyPages, REVOKED_PREFIX } from './stored.ts';
import {
  outboxKey,
  QUEUE_PREFIX,
  type QueuedRequest,
  UNIFIED_REVOKED_PREFIX,
  unifiedRevocations,
} from './unified.ts';

export function listUnifiedRevoked(external: ExternalContext, page: Page, clusterId: string): Promise<Json> {
  return listed(external, page, [UNIFIED_REVOKED_PREFIX, REVOKED_PREFIX], async (view, serial) => {
    const clusters = (await unifiedRevocations(view, serial)).map(({ cluster }) => cluster);
    return { revoking_clusters: clusters.length > 0 ? clusters : [clusterId] };
  });
}

export function listQueue(external: ExternalContext, page: Page, clusterId: string): Promise<Json> {
  return listed(
    external,
    page,
    [QUEUE_PREFIX, outboxKey({ kind: 'requested', serial: '' })],
    async (view, serial) => ({
      requesting_cluster: (await getJson<QueuedRequest>(view, QUEUE_PREFIX + serial))?.cluster ?? clusterId,
    }),
  );
}

async function listed(
  external: ExternalContext,
  page: Page,
  prefixes: readonly string[],
  infoOf: (view: ReadTx, serial: string) => Promise<Json>,
): Promise<Json> {
  const serials = new Set<string>();
  for (const prefix of prefixes) {
    for await (const keys of keyPages(external, prefix, page)) {
      if (external.signal.aborted) throw external.signal.reason;
      for (const key of keys) serials.add(key.slice(prefix.length));
    }
  }
  const pace = paceOf(external.env);
  const keys: string[] = [];
  const info: Record<string, Json> = {};
  for (const serial of [...serials].sort().slice(0, page.limit)) {
    if (external.signal.aborted) throw external.signal.reason;
    const shown = withColons(serial);
    keys.push(shown);
    info[shown] = await external.read((view) => infoOf(view, serial));
    await pace();
  }
  return { keys, key_info: info };
}
