/**
 * A cluster starts to use a feature (`ledger/features.ts`) only when all its nodes and secondaries support it. Afterwards the
 * storage refuses older nodes, and the handshakes refuse older secondaries (docs/decisions/0069-version-gate.md).
 */

import { badRequest } from '../base/refusal.ts';
import type { RaftCluster } from '../model/ha/raft.ts';
import { getJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../storage/barrier/store.ts';
import { type Feature, type Features, featureKey, isLocalFeature } from '../storage/ledger/features.ts';
import type { DrContext } from './dr/context.ts';
import { listSecondaries } from './dr/known-secondaries.ts';
import { type FirstUse, storeFirstUse } from './link/first-use.ts';
import type { Hello } from './performance/protocol/frames.ts';
import { SECONDARIES } from './performance/rows.ts';

export type VersionGateDeps = {
  readonly dr: DrContext;
  /** Present on a member of a Raft cluster. */
  readonly raft: Pick<RaftCluster, 'nodeId' | 'servers'> | undefined;
  /** The latest of a performance secondary since this primary started. */
  readonly performanceHello: (id: string) => Hello | undefined;
};

/** A node or cluster that reads this cluster's data. `features` is undefined when its version is unknown. */
type Reader = { readonly name: string; readonly features: Features | undefined };

export class VersionGate {
  readonly #deps: VersionGateDeps;

  constructor(deps: VersionGateDeps) {
    this.#deps = deps;
  }

  /** Undefined while `feature` is not in use. */
  firstUse(tx: ReadTx, feature: Feature): Promise<FirstUse | undefined> {
    return getJson<FirstUse>(tx, featureKey(feature));
  }

  /** One sentence for each node or secondary that keeps this cluster from using `feature`. */
  async blockers(tx: ReadTx, feature: string): Promise<readonly string[]> {
    const readers = [
      ...(await this.#nodes()),
      ...(await this.#drSecondaries(tx)),
      ...(isLocalFeature(feature) ? [] : await this.#performanceSecondaries(tx)),
    ];
    return readers
      .filter(({ features }) => !features?.includes(feature))
      .map(({ name, features }) =>
        features === undefined
          ? `${name} is not connected, so its version is unknown`
          : `${name} runs a version without it`,
      );
  }

  /** Refusal 400 with the blockers, unless `feature` is in use already. */
  async check(tx: ReadTx, feature: string): Promise<void> {
    if ((await tx.get(featureKey(feature))) !== undefined) return;
    const blockers = await this.blockers(tx, feature);
    if (blockers.length === 0) return;
    throw badRequest(
      `this cluster cannot use the feature ${feature} yet: ${blockers.join('; ')}. Upgrade and start them, or remove them`,
    );
  }

  /** Call it in the transaction that first stores data of `feature`. Refuses as `check`. */
  async use(tx: Tx, feature: Feature): Promise<void> {
    await this.check(tx, feature);
    await storeFirstUse(this.#deps.dr.deps, tx, feature);
  }

  /** A Raft cluster knows its members. With other storage, a node is known while its heartbeat is listed. */
  async #nodes(): Promise<readonly Reader[]> {
    const { dr, raft } = this.#deps;
    const heard = dr.deps.otherNodes?.() ?? [];
    if (raft === undefined) {
      return heard.map(({ hostname, apiAddress, features = [] }) => ({
        name: `node "${hostname}" (${apiAddress})`,
        features,
      }));
    }
    const others = (await raft.servers()).filter(({ id }) => id !== raft.nodeId);
    return others.map(({ id }) => {
      const heartbeat = heard.find((node) => node.id === id);
      return { name: `node "${id}"`, features: heartbeat && (heartbeat.features ?? []) };
    });
  }

  /** A secondary that has not used its activation token has no data, and its handshake will check it. */
  async #drSecondaries(tx: ReadTx): Promise<readonly Reader[]> {
    const sessions = this.#deps.dr.state.sessions();
    const activated = (await listSecondaries(tx)).filter(({ usedBy }) => usedBy !== undefined);
    return activated.flatMap(({ id, usedBy }): Reader[] => {
      // A cluster that came back under a new ID has left its old one behind.
      const session =
        sessions.find(({ clusterId, connected }) => clusterId === usedBy && connected) ??
        sessions.find((one) => one.id === id);
      if (session === undefined) return [{ name: `DR secondary "${id}"`, features: undefined }];
      const { features } = session.abilities;
      const { nodesLack = [] } = session;
      const ofEveryNode = features.filter((name) => !nodesLack.includes(name));
      return nodesLack.length === 0
        ? [{ name: `DR secondary "${id}" (${session.software})`, features }]
        : [{ name: `a standby node of DR secondary "${id}"`, features: ofEveryNode }];
    });
  }

  async #performanceSecondaries(tx: ReadTx): Promise<readonly Reader[]> {
    const activated = (await SECONDARIES.list(tx)).filter(({ usedBy }) => usedBy !== undefined);
    return activated.map(({ id }) => ({
      name: `performance secondary "${id}"`,
      features: this.#deps.performanceHello(id)?.features,
    }));
  }
}
