/**
 * The heartbeats of the nodes: each keeps rewriting its own key. A heartbeat is as old as the time since this node saw the key
 * change, so another node is listed only after its first change.
 */
import type { Clock } from '@holdfast/core/base/env';
import type { Echo, Member } from '@holdfast/core/model/ha/nodes';
import { hasRevision, type Operation } from './api.ts';
import type { EtcdClient } from './client.ts';
import type { Layout } from './layout.ts';

/** How long a node that says nothing is still listed, ms. */
const MEMBER_MS = 60_000;
const ASK_MS_MAX = 2000;
/** A standby polls for the leader lease in the same loop, which an election or a lost quorum must not hold up, ms. */
const SEND_WAIT_MS = 100;
/** Keys of departed nodes that one heartbeat deletes. */
const DELETIONS_MAX = 16;

type Sighting = {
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
  #sightings: ReadonlyMap<string, Sighting> | undefined;
  #self: string | undefined;

  constructor(client: EtcdClient, layout: Layout, clock: Clock) {
    this.#client = client;
    this.#layout = layout;
    this.#clock = clock;
  }

  /** Never rejects: the other nodes see a heartbeat that failed as one that is missing. */
  send(info: Echo): Promise<void> {
    this.#self = info.id;
    const put = { key: this.#layout.node(info.id), value: Buffer.from(JSON.stringify(info)) };
    const sent = this.#client.txn(
      { success: [{ put }, ...this.#deletions(info.id)] },
      { timeoutMs: ASK_MS_MAX, repeatable: true },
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

  async members(activeId: string | undefined): Promise<readonly Member[]> {
    const { kvs } = await this.#client.range(
      { ...this.#layout.nodes, serializable: true },
      { timeoutMs: ASK_MS_MAX },
    );
    const now = this.#clock.monotonic();
    const sightings = new Map<string, Sighting>();
    const members: Member[] = [];
    for (const { key, value, modRevision: revision } of kvs) {
      const info = JSON.parse(Buffer.from(value).toString()) as Echo;
      const before = this.#sightings?.get(info.id);
      const active = info.id === activeId;
      const isLive = this.#sightings !== undefined || info.id === this.#self;
      const isNew = before === undefined || revision > before.revision;
      const sighting = isNew ? { key: Buffer.from(key), revision, since: now, isLive } : before;
      sightings.set(info.id, sighting);
      const lastEchoAgoMs = Math.round(now - sighting.since);
      if (active || (sighting.isLive && lastEchoAgoMs < MEMBER_MS))
        members.push({ ...info, active, lastEchoAgoMs });
    }
    this.#sightings = sightings;
    return members;
  }

  #deletions(self: string): readonly Operation[] {
    const now = this.#clock.monotonic();
    return [...(this.#sightings ?? [])]
      .filter(([id, { since }]) => id !== self && now - since >= MEMBER_MS)
      .slice(0, DELETIONS_MAX)
      .map(([, { key, revision }]) => ({
        txn: { compare: [hasRevision(key, revision)], success: [{ delete: { key } }] },
      }));
  }
}
