/** Who serves now: this node asks the public status of every cluster that it remembers, also while it is sealed. */
import type { Sighting, WhoServes } from '@holdfast/api/failover';
import { sightingOf, whoServes } from '@holdfast/api/who-serves';
import { text } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import type { Json } from '../../logical/request.ts';
import type { Peer } from '../rows.ts';
import type { Runtime } from '../runtime.ts';
import { createScope, orAborted } from '../scope.ts';
import { clusterView, selfOf, storedRoster } from './peers.ts';
import { hearsPrimary, servingFacts, servingOf } from './serving.ts';

const ANSWER_MS_MAX = 2000;
/** Anybody may ask, so callers share one round of questions, and its result for so long. */
const SHARED_MS = 1000;

export function createWhoServes(runtime: Runtime, status: () => Promise<Json>): () => Promise<WhoServes> {
  const { env, barrier } = runtime.deps;
  let round:
    | { readonly seen: Promise<readonly Sighting[]>; ends: number; readonly asked: string }
    | undefined;

  const askAll = (peers: readonly Peer[]) => {
    const asked = peers.map(({ clusterId }) => clusterId).join();
    if (round?.asked === asked && env.clock.monotonic() < round.ends) return round.seen;
    const scope = createScope();
    env.timers.sleep(ANSWER_MS_MAX, scope.signal).then(scope.end, () => undefined);
    const seen = Promise.all(peers.map((peer) => sight(runtime, peer, scope.signal))).finally(() => {
      round = { seen, asked, ends: env.clock.monotonic() + SHARED_MS };
      return scope.end();
    });
    round = { seen, asked, ends: Number.POSITIVE_INFINITY };
    return seen;
  };

  return async () => {
    const self = await ownSighting(runtime, status);
    if (self === undefined) return whoServes([]);
    if (isClosed(runtime))
      return whoServes([self, ...(await askAll((await storedRoster(barrier.ledger))?.peers ?? []))]);
    const facts = servingFacts(runtime);
    const heard = runtime.role() === 'secondary' && hearsPrimary(facts) ? servingOf(facts) : undefined;
    // Many sites open only the cluster port to each other.
    const others = (await askAll(runtime.peers.known())).map((seen): Sighting => {
      const linked = seen.state === 'unreachable' && seen.cluster_id === heard?.clusterId;
      return linked ? { ...seen, state: 'serving', epoch: heard.epoch ?? null } : seen;
    });
    return whoServes([self, ...others]);
  };
}

/** Undefined on a sealed node that belongs to no set. */
export async function ownSighting(
  runtime: Runtime,
  status: () => Promise<Json>,
): Promise<Sighting | undefined> {
  if (isClosed(runtime)) {
    const roster = await storedRoster(runtime.deps.barrier.ledger);
    return roster && { ...sightingOf(clusterView(roster.self), 'sealed'), this_cluster: true };
  }
  const alone = runtime.role() === 'disabled' && { state: 'serving' as const };
  return {
    ...sightingOf(clusterView(selfOf(runtime)), { data: await status() }),
    ...alone,
    this_cluster: true,
  };
}

/** A node that stands by has only the stored list, and the active one stores a new peer a moment late. */
export async function peerAddresses(runtime: Runtime): Promise<readonly string[]> {
  const stored = (await storedRoster(runtime.deps.barrier.ledger))?.peers ?? [];
  return [
    ...new Set(
      [...stored, ...(isClosed(runtime) ? [] : runtime.peers.known())].map(({ apiAddress }) => apiAddress),
    ),
  ];
}

function isClosed({ deps }: Runtime): boolean {
  return deps.barrier.sealed() || deps.identity() === undefined;
}

/**
 * A sealed node holds no authority to verify a private certificate by. The question carries no secret, and its answer only
 * chooses among the addresses that are stored here.
 */
async function sight({ deps }: Runtime, peer: Peer, signal: Signal): Promise<Sighting> {
  const cluster = clusterView(peer);
  if (deps.outside === undefined) return sightingOf(cluster, undefined);
  const url = `${peer.apiAddress.replace(/\/+$/, '')}/v1/sys/replication/dr/status`;
  try {
    const reply = await orAborted(
      deps.outside.http({ method: 'GET', url, unverified: true }, signal),
      signal,
    );
    return sightingOf(cluster, JSON.parse(text(reply.body)));
  } catch {
    return sightingOf(cluster, undefined);
  }
}
