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
  const { env, barrier, identity } = runtime.deps;
  let round: { readonly seen: Promise<readonly Sighting[]>; ends: number } | undefined;

  const askAll = (peers: readonly Peer[]) => {
    if (round !== undefined && env.clock.monotonic() < round.ends) return round.seen;
    const scope = createScope();
    env.timers.sleep(ANSWER_MS_MAX, scope.signal).then(scope.end, () => undefined);
    const seen = Promise.all(peers.map((peer) => sight(runtime, peer, scope.signal))).finally(() => {
      round = { seen, ends: env.clock.monotonic() + SHARED_MS };
      return scope.end();
    });
    round = { seen, ends: Number.POSITIVE_INFINITY };
    return seen;
  };

  return async () => {
    if (barrier.sealed() || identity() === undefined) {
      const roster = await storedRoster(barrier.ledger);
      if (roster === undefined) return whoServes([]);
      const self = { ...sightingOf(clusterView(roster.self), 'sealed'), this_cluster: true };
      return whoServes([self, ...(await askAll(roster.peers))]);
    }
    const facts = servingFacts(runtime);
    const heard = runtime.role() === 'secondary' && hearsPrimary(facts) ? servingOf(facts) : undefined;
    const [cluster, peers] = [clusterView(selfOf(runtime)), runtime.peers.known()];
    const alone = runtime.role() === 'disabled' && { state: 'serving' as const };
    const self = { ...sightingOf(cluster, { data: await status() }), ...alone, this_cluster: true };
    // Many sites open only the cluster port to each other.
    const others = (await askAll(peers)).map((seen): Sighting => {
      const linked = seen.state === 'unreachable' && seen.cluster_id === heard?.clusterId;
      return linked ? { ...seen, state: 'serving', epoch: heard.epoch ?? null } : seen;
    });
    return whoServes([self, ...others]);
  };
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
