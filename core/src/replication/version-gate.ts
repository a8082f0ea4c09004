/**
 * A cluster starts to use a feature that 0.5.0 lacks (`ledger/features.ts`) only when all its nodes and secondaries support it.
 * Afterwards the storage refuses older nodes, and the handshakes refuse older secondaries (docs/decisions/0069-version-gate.md).
 * Those nodes and secondaries are called *readers* here.
 */

import { badRequest } from '../base/refusal.ts';
import type { RaftCluster } from '../model/ha/raft.ts';
import { getJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../storage/barrier/store.ts';
import {
  BASELINE,
  FEATURES,
  type Feature,
  type Features,
  featureKey,
  isLocalFeature,
} from '../storage/ledger/features.ts';
import type { DrContext } from './dr/context.ts';
import { listSecondaries } from './dr/known-secondaries.ts';
import { type FirstUse, storeFirstUse } from './link/first-use.ts';
import type { SessionView } from './performance/primary/change-sender.ts';
import { SECONDARIES } from './performance/rows.ts';

export type VersionGateDeps = {
  readonly dr: DrContext;
  /** Present on a member of a Raft cluster. */
  readonly raft: Pick<RaftCluster, 'nodeId' | 'nodeIds'> | undefined;
  /** The latest session of a performance secondary since this primary started. */
  readonly performanceSession: (id: string) => SessionView | undefined;
};

/** A node or cluster that reads this cluster's data. `features` is undefined when its version is unknown. */
type Reader = { readonly name: string; readonly features: Features | undefined };

export class VersionGate {
  readonly #deps: VersionGateDeps;

  constructor(deps: VersionGateDeps) {
    this.#deps = deps;
  }

  /** Undefined while `feature` is not in use. */
  firstUse(tx: ReadTx, feature: string): Promise<FirstUse | undefined> {
    return getJson<FirstUse>(tx, featureKey(feature));
  }

  /** One sentence for each node or secondary that keeps this cluster from using `feature`. */
  async blockers(tx: ReadTx, feature: string): Promise<readonly string[]> {
    if (BASELINE.includes(feature)) return [];
    const readers = [
      ...this.#nodes(),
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

  /** Throws Refusal 400 with the blockers, unless `feature` is already in use. */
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

  /**
   * Starts using `feature` only if every reader supports it, and otherwise does nothing. It is for requests that older versions
   * accept too, and that must not be refused.
   */
  async useIfSupported(tx: Tx, feature: Feature): Promise<void> {
    if ((await this.blockers(tx, feature)).length === 0) await storeFirstUse(this.#deps.dr.deps, tx, feature);
  }

  /** The features that another node of this cluster lacks. A DR secondary reports them to its primary. */
  nodesLack(): Features {
    const heartbeats = this.#deps.dr.deps.otherNodes?.() ?? [];
    return FEATURES.filter((name) => heartbeats.some(({ features }) => !features?.includes(name)));
  }

  /** The features that a node or DR secondary of this cluster lacks. A performance secondary reports them to its primary. */
  readersLack(): Features {
    const [ofNodes, sessions] = [this.nodesLack(), this.#deps.dr.state.sessions()];
    return FEATURES.filter(
      (name) =>
        ofNodes.includes(name) ||
        sessions.some(
          ({ abilities, nodesLack }) => !abilities.features.includes(name) || nodesLack?.includes(name),
        ),
    );
  }

  /** A Raft cluster knows its members. With other storage, a node is known while its heartbeat is listed. */
  #nodes(): readonly Reader[] {
    const { dr, raft } = this.#deps;
    const heartbeats = dr.deps.otherNodes?.() ?? [];
    if (raft === undefined) {
      return heartbeats.map(({ hostname, apiAddress, features = [] }) => ({
        name: `node "${hostname}" (${apiAddress})`,
        features,
      }));
    }
    const others = raft.nodeIds().filter((id) => id !== raft.nodeId);
    return others.map((id) => {
      const heartbeat = heartbeats.find((node) => node.id === id);
      return { name: `node "${id}"`, features: heartbeat && (heartbeat.features ?? []) };
    });
  }

  /** A secondary that has not used its activation token has no data, and its handshake will check it. */
  async #drSecondaries(tx: ReadTx): Promise<readonly Reader[]> {
    const sessions = this.#deps.dr.state.sessions();
    const activated = (await listSecondaries(tx)).filter(({ usedBy }) => usedBy !== undefined);
    return activated.map(({ id, usedBy }) => {
      // A cluster that came back under a new ID has left its old one behind.
      const session =
        sessions.find(({ clusterId, connected }) => clusterId === usedBy && connected) ??
        sessions.find((one) => one.id === id);
      if (session === undefined) return { name: `DR secondary "${id}"`, features: undefined };
      const { abilities, software, nodesLack = [] } = session;
      return {
        name:
          nodesLack.length === 0
            ? `DR secondary "${id}" (${software})`
            : `a standby node of DR secondary "${id}"`,
        features: abilities.features.filter((name) => !nodesLack.includes(name)),
      };
    });
  }

  async #performanceSecondaries(tx: ReadTx): Promise<readonly Reader[]> {
    const activated = (await SECONDARIES.list(tx)).filter(({ usedBy }) => usedBy !== undefined);
    return activated.map(({ id }) => {
      const { hello, heartbeat } = this.#deps.performanceSession(id) ?? {};
      const lacking = heartbeat?.readersLack ?? [];
      return {
        name: `${lacking.length === 0 ? '' : 'a node or DR secondary of '}performance secondary "${id}"`,
        features: hello?.features.filter((name) => !lacking.includes(name)),
      };
    });
  }
}
