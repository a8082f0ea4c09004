/**
 * A cluster starts to use a feature (`ledger/features.ts`) only when all its nodes and secondaries support it. Afterwards the
 * storage refuses older nodes, and the handshakes refuse older secondaries (docs/decisions/0069-version-gate.md). Those nodes and
 * secondaries are called *readers* here.
 */

import { badRequest } from '../base/refusal.ts';
import type { RaftCluster } from '../model/ha/raft.ts';
import { MARKS_FEATURE } from '../model/logical/ended-marks.ts';
import { getJson, putJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../storage/barrier/store.ts';
import {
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
type Reader = {
  readonly id: string;
  readonly name: string;
  readonly features: Features | undefined;
  /** It is a node behind a secondary, whose report does not say whether its version is older or unknown. */
  readonly isIndirect?: boolean;
};

/**
 * A root key rotation is the response to a leak and must not wait for a disconnected node or secondary, so those count with the
 * version that they last reported.
 */
const ROTATION_FEATURE: Feature = 'root-key-rotation';
/** The IDs of the readers that supported it when they were last seen. */
const SEEN_KEY = 'own/replication/rotation-ready';
const SEEN_MAX = 512;
const OR_UNSEEN = ', or is away and was never seen with it';

export class VersionGate {
  readonly #deps: VersionGateDeps;
  /** The readers that supported root key rotation, as of the last `remember`. */
  #seen: readonly string[] = [];

  constructor(deps: VersionGateDeps) {
    this.#deps = deps;
  }

  /** Undefined while `feature` is not in use. */
  firstUse(tx: ReadTx, feature: Feature): Promise<FirstUse | undefined> {
    return getJson<FirstUse>(tx, featureKey(feature));
  }

  /** One sentence for each node or secondary that keeps this cluster from using `feature`. */
  async blockers(tx: ReadTx, feature: string): Promise<readonly string[]> {
    const row = this.#deps.dr.state.row();
    // The marks of deleted items are needed while a former primary is still away, because clients delete lost items then. So it
    // does not block that feature, and its handshake checks its version.
    const former = feature === MARKS_FEATURE && row.mode === 'primary' && row.formerly?.primaryClusterId;
    return this.#blockers(
      tx,
      feature,
      feature === ROTATION_FEATURE ? await seenIn(tx) : former ? [`dr/${former}`] : [],
    );
  }

  /** `seen` has the IDs of the readers that may be disconnected. */
  async #blockers(tx: ReadTx, feature: string, seen: readonly string[]): Promise<readonly string[]> {
    const readers = [
      ...this.#nodes(),
      ...(await this.#drSecondaries(tx)),
      ...(isLocalFeature(feature) ? [] : await this.#performanceSecondaries(tx)),
    ];
    return readers
      .filter(({ id, features }) => !(features?.includes(feature) ?? seen.includes(id)))
      .map(({ name, features, isIndirect }) =>
        features === undefined
          ? `${name} is not connected, so its version is unknown`
          : `${name} runs a version without it${isIndirect && feature === ROTATION_FEATURE ? OR_UNSEEN : ''}`,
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
    if ((await this.#blockers(tx, feature, [])).length === 0)
      await storeFirstUse(this.#deps.dr.deps, tx, feature);
  }

  /** The features that another node of this cluster lacks. A DR secondary reports them to its primary. */
  nodesLack(): Features {
    const heartbeats = this.#deps.dr.deps.otherNodes?.() ?? [];
    const hasUnseen = this.#isRotationGated() && anyUnseen(this.#nodes(), this.#seen);
    return FEATURES.filter(
      (name) =>
        (name === ROTATION_FEATURE && hasUnseen) ||
        heartbeats.some(({ features }) => !features?.includes(name)),
    );
  }

  /** The features that a node or DR secondary of this cluster lacks. A performance secondary reports them to its primary. */
  async readersLack(): Promise<Features> {
    const { deps, state } = this.#deps.dr;
    const hasUnseen =
      this.#isRotationGated() &&
      state.row().mode === 'primary' &&
      (await deps.barrier.read(async (tx) => anyUnseen(await this.#drSecondaries(tx), await seenIn(tx))));
    const [ofNodes, sessions] = [this.nodesLack(), state.sessions()];
    return FEATURES.filter(
      (name) =>
        (name === ROTATION_FEATURE && hasUnseen) ||
        ofNodes.includes(name) ||
        sessions.some(
          ({ abilities, nodesLack }) => !abilities.features.includes(name) || nodesLack?.includes(name),
        ),
    );
  }

  /** Stores which readers support the rotation of the root key, for the next active node. It writes only when that has changed. */
  async remember(): Promise<void> {
    const { dr, raft } = this.#deps;
    const { barrier, otherNodes } = dr.deps;
    if (!this.#isRotationGated()) return;
    const nodes = raft ? [{ id: raft.nodeId, features: [ROTATION_FEATURE] }, ...(otherNodes?.() ?? [])] : [];
    const changed = await barrier.read(async (tx) => {
      const readers: readonly Omit<Reader, 'name'>[] = [
        ...nodes.map(({ id, features = [] }) => ({ id: `node/${id}`, features })),
        ...(await this.#drSecondaries(tx)),
        // The replicated entries of a DR secondary may be in the middle of a sync.
        ...(barrier.ledger.frozen() ? [] : await this.#performanceSecondaries(tx)),
      ];
      const before = readers.length === 0 ? [] : await seenIn(tx);
      const seen = new Set(before);
      for (const { id, features } of readers) {
        if (features?.includes(ROTATION_FEATURE)) seen.add(id);
        else if (features !== undefined) seen.delete(id);
      }
      this.#seen = [...seen];
      return seen.size === before.length && before.every((id) => seen.has(id)) ? undefined : [...seen];
    });
    if (changed) await barrier.transact(async (tx) => putJson(tx, SEEN_KEY, changed.slice(-SEEN_MAX)));
  }

  #isRotationGated(): boolean {
    return !this.#deps.dr.deps.barrier.ledger.features().includes(ROTATION_FEATURE);
  }

  /** A Raft cluster knows its members. With other storage, a node is known while its heartbeat is listed. */
  #nodes(): readonly Reader[] {
    const { dr, raft } = this.#deps;
    const heartbeats = dr.deps.otherNodes?.() ?? [];
    if (raft === undefined) {
      return heartbeats.map(({ id, hostname, apiAddress, features = [] }) => ({
        id: `node/${id}`,
        name: `node "${hostname}" (${apiAddress})`,
        features,
      }));
    }
    const others = raft.nodeIds().filter((id) => id !== raft.nodeId);
    return others.map((id) => {
      const heartbeat = heartbeats.find((node) => node.id === id);
      return { id: `node/${id}`, name: `node "${id}"`, features: heartbeat && (heartbeat.features ?? []) };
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
      if (session === undefined)
        return [{ id: `dr/${usedBy}`, name: `DR secondary "${id}"`, features: undefined }];
      const { features } = session.abilities;
      const { nodesLack = [] } = session;
      const ofEveryNode = features.filter((name) => !nodesLack.includes(name));
      return nodesLack.length === 0
        ? [{ id: `dr/${usedBy}`, name: `DR secondary "${id}" (${session.software})`, features }]
        : [
            {
              id: `dr/${usedBy}`,
              name: `a standby node of DR secondary "${id}"`,
              features: ofEveryNode,
              isIndirect: true,
            },
          ];
    });
  }

  async #performanceSecondaries(tx: ReadTx): Promise<readonly Reader[]> {
    const activated = (await SECONDARIES.list(tx)).filter(({ usedBy }) => usedBy !== undefined);
    return activated.map(({ id, usedBy }) => {
      const { hello, heartbeat } = this.#deps.performanceSession(id) ?? {};
      const lacking = heartbeat?.readersLack ?? [];
      return {
        id: `performance/${usedBy}`,
        name: `${lacking.length === 0 ? '' : 'a node or DR secondary of '}performance secondary "${id}"`,
        features: hello?.features.filter((name) => !lacking.includes(name)),
        isIndirect: lacking.length > 0,
      };
    });
  }
}

function anyUnseen(readers: readonly Reader[], seen: readonly string[]): boolean {
  return readers.some(({ id, features }) => features === undefined && !seen.includes(id));
}

async function seenIn(tx: ReadTx): Promise<readonly string[]> {
  return (await getJson<readonly string[]>(tx, SEEN_KEY)) ?? [];
}
