/**
 * The heartbeats of the nodes: each keeps rewriting its own key. A heartbeat's age is the time since this node saw the key
 * change, so another node is listed only after its first change.
 */
import type { Clock } from '@holdfast/core/base/env';
import type { Echo, Member } from '@holdfast/core/model/ha/nodes';
import { hasRevision, type Operation } from './api.ts';
import type { EtcdClient } from './client.ts';
import type { Layout } from './layout.ts';

/** How long a node stays listed after its last heartbeat, ms. */
const MEMBER_MS = 60_000;
const REQUEST_MS_MAX = 2000;
/**
 * How long `send` waits, ms. A standby node polls for the leader lease in the same loop, which an election or a lost quorum must
 * not delay.
 */
const SEND_WAIT_MS = 100;
/** Keys of departed nodes that one heartbeat deletes. */
const DELETIONS_MAX = 16;

type Observation = {
  readonly key: Buffer;
  readonly revision: number;
  readonly since: number;
  readonly isLive: boolean;
};

export class Heartbeats {
  readonly #client: EtcdClient;
  readonly #layout: Layout;
  readonly #clock: Clock;
  /** By node ID. Undefined before the first read. */
  #observations: ReadonlyMap<string, Observation> | undefined;
  #self: string | undefined;

  constructor(client: EtcdClient, layout: Layout, clock: Clock) {
    this.#client = client;
    this.#layout = layout;
    this.#clock = clock;
  }

  /** Writes this node's heartbeat. Never rejects: to the other nodes, a failed heartbeat is a missing one. */
  send(info: Echo): Promise<void> {
    this.#self = info.id;
    const put = { key: this.#layout.node(info.id), value: Buffer.from(JSON.stringify(info)) };
    const sent = this.#client.txn(
      { success: [{ put }, ...this.#deletions(info.id)] },
      { timeoutMs: REQUEST_MS_MAX, repeatable: true },
    );
    return new Promise((resolve) => {
      const stop = this.#client.time.after(SEND_WAIT_MS, resolve);
      const end = () => {
        stop();
        resolve();
      };
      sent.then(end, end);
    });
  }

  /** Lists the active node, and the nodes with a recent heartbeat. */
  async members(activeId: string | undefined): Promise<readonly Member[]> {
    const { kvs } = await this.#client.range(
      { ...this.#layout.nodes, serializable: true },
      { timeoutMs: REQUEST_MS_MAX },
    );
    const now = this.#clock.monotonic();
    const observations = new Map<string, Observation>();
    const members: Member[] = [];
    for (const { key, value, modRevision: revision } of kvs) {
      const info = JSON.parse(Buffer.from(value).toString()) as Echo;
      const before = this.#observations?.get(info.id);
      const active = info.id === activeId;
      const isLive = this.#observations !== undefined || info.id === this.#self;
      const isNew = before === undefined || revision > before.revision;
      const observation = isNew ? { key: Buffer.from(key), revision, since: now, isLive } : before;
      observations.set(info.id, observation);
      const lastEchoAgoMs = Math.round(now - observation.since);
      if (active || (observation.isLive && lastEchoAgoMs < MEMBER_MS))
        members.push({ ...info, active, lastEchoAgoMs });
    }
    this.#observations = observations;
    return members;
  }

  #deletions(self: string): readonly Operation[] {
    const now = this.#clock.monotonic();
    return [...(this.#observations ?? [])]
      .filter(([id, { since }]) => id !== self && now - since >= MEMBER_MS)
      .slice(0, DELETIONS_MAX)
      .map(([, { key, revision }]) => ({
        txn: { compare: [hasRevision(key, revision)], success: [{ delete: { key } }] },
      }));
  }
}
