/**
 * The job that synchronizes a cluster's revocations with its performance replication set. It serves the queue (other clusters'
 * requests to revoke a certificate), compares the local revocations with the unified ones, and sends the outbox (this cluster's
 * reports) to the primary.
 */

import { intervalAfter } from '../../../base/budget.ts';
import type { Slot } from '../../../base/memory.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { JobContext } from '../../../model/logical/instance.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { PkiStorage } from './catalog.ts';
import { crlConfig } from './crl-store.ts';
import { revokeCertificate } from './revocation.ts';
import { CERTIFICATE_PREFIX, getCertificate, getRevocation, REVOKED_PREFIX } from './stored.ts';
import {
  OUTBOX_PREFIX,
  outboxKey,
  QUEUE_PREFIX,
  REPORTS_MAX,
  type Report,
  report,
  UNIFIED_REVOKED_PREFIX,
} from './unified.ts';

const INTERVAL_MS = 1000;
/** The pause between two steps while work remains, ms. */
const BUSY_PAUSE_MS = 10;
const PAGE_KEYS_MAX = 64;
/** The minimum pause between two comparisons, ms. It is extended so that comparing takes a fiftieth of the time. */
const COMPARISON_PAUSE_MS_MIN = 60_000;
const COMPARISON_SHARE = 1 / 50;

/** Times are monotonic, ms. */
type Comparison =
  | { readonly kind: 'waiting'; readonly until: number }
  | { readonly kind: 'running'; readonly begun: number; readonly after: string | undefined };

const DUE: Comparison = { kind: 'waiting', until: Number.NEGATIVE_INFINITY };

/** The progress of both scans. A new active node restarts them. */
const PROGRESS: Slot<{ queueAfter: string | undefined; comparison: Comparison }> = {
  create: () => ({ queueAfter: undefined, comparison: DUE }),
};

export const unifiedJob: BackendJob = {
  name: 'cross-cluster revocation',
  intervalMs: INTERVAL_MS,
  runs: 'in-set',
  async step(job) {
    if (job.mount.local) return undefined;
    const isComparing = await job.runExternal(async (external) => {
      const config = await external.read(crlConfig.get);
      if (config.cross_cluster_revocation) await serveQueue(external);
      if (!config.unified_crl) external.instance.memory(PROGRESS).comparison = DUE;
      return config.unified_crl && compare(external);
    });
    return (await sendOutbox(job)) || isComparing ? BUSY_PAUSE_MS : undefined;
  },
};

/** Revokes the certificates of this cluster that one page of the queue asks for. */
async function serveQueue({ instance, read, write, env }: ExternalContext): Promise<void> {
  const progress = instance.memory(PROGRESS);
  const { next, found } = await read((view) =>
    search(
      view,
      QUEUE_PREFIX,
      progress.queueAfter,
      async (serial) =>
        (await has(view, CERTIFICATE_PREFIX + serial)) &&
        !(await has(view, outboxKey({ kind: 'confirmed', serial }))),
    ),
  );
  for (const serial of found) await write((view) => serveRequest({ view, env }, serial));
  progress.queueAfter = next;
}

async function serveRequest(storage: PkiStorage, serial: string): Promise<void> {
  const certificate = await getCertificate(storage.view, serial);
  if (certificate === undefined) return;
  await revokeCertificate(storage, certificate).catch((failure: unknown) => {
    if (!(failure instanceof Refusal) || failure.status !== 400) throw failure;
    storage.view.afterCommit(() =>
      storage.env.log.write('warn', 'refused a cross-cluster revocation', {
        serial,
        reason: failure.message,
      }),
    );
  });
  report(storage.view, { kind: 'confirmed', serial });
}

/**
 * Reports one page of the revocations that the set lacks: those from before `unified_crl` was enabled, and those that a
 * failover of the primary has lost. True while pages are left.
 */
async function compare({ instance, read, write, env: { clock } }: ExternalContext): Promise<boolean> {
  const progress = instance.memory(PROGRESS);
  const state = progress.comparison;
  if (state.kind === 'waiting' && clock.monotonic() < state.until) return false;
  const { begun, after } = state.kind === 'running' ? state : { begun: clock.monotonic(), after: undefined };
  const { next, found } = await read((view) =>
    search(
      view,
      REVOKED_PREFIX,
      after,
      async (serial) =>
        !(await has(view, UNIFIED_REVOKED_PREFIX + serial)) &&
        !(await has(view, outboxKey({ kind: 'revoked', serial }))),
    ),
  );
  if (found.length > 0) {
    await write(async (view) => {
      for (const serial of found) {
        const revocation = await getRevocation(view, serial);
        // The primary's tidy removes expired ones.
        if (revocation !== undefined && revocation.notAfter > clock.now())
          report(view, { kind: 'revoked', serial, ...revocation });
      }
    });
  }
  const now = clock.monotonic();
  const until = now + intervalAfter(now - begun, COMPARISON_SHARE, COMPARISON_PAUSE_MS_MIN);
  progress.comparison =
    next === undefined ? { kind: 'waiting', until } : { kind: 'running', begun, after: next };
  return next !== undefined;
}

/** Sends one message. True when more reports may be left for the next. */
async function sendOutbox({ instance, sendToWriter, clusterId }: JobContext): Promise<boolean> {
  const { store } = instance;
  const reports = await store.read(async (tx) => {
    const view = await instance.view(tx);
    const keys = await view.scan(OUTBOX_PREFIX, REPORTS_MAX);
    return (await Promise.all(keys.map((key) => getJson<Report>(view, key)))).filter(
      (item) => item !== undefined,
    );
  });
  if (reports.length === 0 || !(await sendToWriter({ cluster: clusterId, reports }))) return false;
  await store.transact(async (tx) => {
    const view = await instance.view(tx);
    for (const item of reports) view.delete(outboxKey(item));
  });
  return reports.length === REPORTS_MAX;
}

/** Returns the serial numbers of one page that satisfy `isWanted`. `next` is undefined after the last page. */
async function search(
  view: ReadTx,
  prefix: string,
  after: string | undefined,
  isWanted: (serial: string) => Promise<boolean>,
) {
  const keys = await view.scan(prefix, PAGE_KEYS_MAX, after);
  const found: string[] = [];
  for (const serial of keys.map((key) => key.slice(prefix.length)))
    if (await isWanted(serial)) found.push(serial);
  return { found, next: keys[PAGE_KEYS_MAX - 1] };
}

async function has(view: ReadTx, key: string): Promise<boolean> {
  return (await view.get(key)) !== undefined;
}
