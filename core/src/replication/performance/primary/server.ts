/**
 * Accepts the connections of performance secondaries on the primary's cluster port. It runs the handshake, and then a
 * `ChangeSender` for each connection. A peer that announces a promotion, or that reaches a fenced primary, gets only the newest
 * epoch that this cluster knows (its fencing state). The server ends with the role.
 */

import { EMPTY, wipe } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX, DEMOTE_DRAIN_MS_MAX, LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import type { Scope } from '../../../base/scope.ts';
import { sealTo } from '../../../base/sealed-box.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { holdsPin } from '../../link/enroll/registry.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { sendLast } from '../../skeleton/cluster-port.ts';
import { CredentialIssuer } from '../../skeleton/renewal/issuer.ts';
import { rootKeyIdsOf } from '../../skeleton/root-key/entries.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { Session } from '../../skeleton/session.ts';
import { SessionTable } from '../../skeleton/session-table.ts';
import type { WalFollower } from '../../sync/retention.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { FencingState, SharedDataFencer } from '../fencing/fencer.ts';
import { keepReportedFilters } from '../filters/lost-filters.ts';
import { ownMember, type SetMember, withoutLinkState } from '../members.ts';
import { type Issuer, type PerformancePort, performancePort } from '../protocol/cluster-port.ts';
import {
  type Announce,
  BULK_KINDS,
  type Channel,
  type Follow,
  type Hello,
  type Ping,
  type Welcome,
} from '../protocol/frames.ts';
import { greetingOf } from '../protocol/greeting.ts';
import {
  currentEpoch,
  FORMER_SECONDARIES_PREFIX,
  loadRole,
  type PrimaryRow,
  SECONDARIES,
  storeRole,
} from '../rows.ts';
import { admit, refusalOfHello } from './admission.ts';
import { ChangeSender, lagMsOf, rootKeyFor, type SenderParts, type SessionView } from './change-sender.ts';
import { isReplicatedToDr } from './dr-durability.ts';

/** What the server needs from its role. */
export type ServerParts = Pick<SenderParts, 'source' | 'addresses' | 'successors'> & {
  readonly fencer: SharedDataFencer;
  /** Called when a peer was sent this fencing state in place of a welcome. */
  reported(fencingState: FencingState): void;
  /** Completes before the session sends anything. */
  connected(hello: Hello, follow: Follow): Promise<void>;
  pinged(hello: Hello, ping: Ping): Promise<void>;
  disconnected(): Promise<void>;
};

export class PerformanceServer {
  readonly sessions: SessionTable<ChangeSender, SessionView>;
  readonly port: PerformancePort;
  readonly issuer: Issuer;
  readonly #deps: PerformanceDeps;
  readonly #row: PrimaryRow;
  readonly #parts: ServerParts;

  constructor(deps: PerformanceDeps, row: PrimaryRow, scope: Scope, parts: ServerParts) {
    this.#deps = deps;
    this.#row = row;
    this.#parts = parts;
    this.sessions = new SessionTable(deps.env, 'a performance secondary');
    this.issuer = new CredentialIssuer(deps, row, {
      registry: SECONDARIES,
      async stored(tx) {
        const role = await loadRole(tx);
        return role.mode === 'primary' ? role : undefined;
      },
      async store(tx, certificates) {
        storeRole(tx, { ...(await loadRole(tx)), ...certificates });
        // Drop the secondaries from this cluster's earlier time as primary, whose credentials are never renewed. They still learn
        // of this primary's epoch.
        await deleteAll(tx, FORMER_SECONDARIES_PREFIX);
      },
      isInherited: () => isReplicatedToDr(deps),
      confirmed: (id, instanceId) => this.sessions.keepOnly(id, instanceId),
    });
    this.port = performancePort(deps, this.issuer, scope, (...peer) => this.#greet(...peer));
  }

  /**
   * Waits up to `waitMs` for the connected secondaries to catch up. Returns the IDs of all activated secondaries that still lack
   * a shared write.
   */
  async drain(waitMs: number = DEMOTE_DRAIN_MS_MAX): Promise<readonly string[]> {
    const ids = (await this.#activated()).map(({ id }) => id);
    const index = this.#parts.source.lastShared.value;
    const hasAll = await Promise.all(ids.map((id) => this.sessions.connected(id)?.holds(index, waitMs)));
    return ids.filter((_, at) => !hasAll[at]);
  }

  /** The secondaries' positions, for WAL retention. */
  async followers(): Promise<readonly WalFollower[]> {
    return this.sessions.followers(await this.#activated());
  }

  /** Lists this cluster, then each secondary that has connected since the role started. */
  members(): readonly SetMember[] {
    const now = this.#deps.env.clock.now();
    const secondaries = this.sessions.views().map((view): SetMember => {
      const { connected, drSecondaries, hello } = view;
      const lagMs = lagMsOf(view, now);
      const { secondaryId, clusterName, apiAddress } = hello;
      const member = { secondaryId, clusterName, apiAddress, connected, lagSeconds: null, drSecondaries };
      const lagSeconds = lagMs === undefined ? null : Math.round(lagMs / 1000);
      return { ...(connected ? member : withoutLinkState(member)), connected, lagSeconds };
    });
    return [ownMember(this.#deps, ''), ...secondaries];
  }

  async #activated(): Promise<readonly { readonly id: string }[]> {
    const enrolled = await this.#deps.barrier.read((tx) => SECONDARIES.list(tx));
    return enrolled.filter(({ usedBy }) => usedBy !== undefined);
  }

  async #greet(channel: Channel, first: Hello | Announce, pin: string, signal: Signal): Promise<void> {
    const fencingState = await this.#parts.fencer.onPeerFrame(first, pin);
    if (fencingState.isPrimary && first.kind === 'hello') return this.#serve(channel, first, pin, signal);
    await sendLast(channel, fencingState.report).finally(() => this.#parts.reported(fencingState));
  }

  async #serve(channel: Channel, hello: Hello, pin: string, signal: Signal): Promise<void> {
    const deps = this.#deps;
    const id = hello.secondaryId;
    const refusal =
      refusalOfHello(deps, hello, this.sessions.elsewhere(hello)?.hello) ??
      (await deps.barrier.transact((tx) => admit(deps, tx, this.#row, hello, pin)));
    if (refusal !== undefined) {
      const fields = { secondary: id, reason: refusal.reason };
      deps.env.log.named('replication').write('warn', 'refused a performance secondary', fields);
      return sendLast(channel, refusal);
    }
    await channel.sendWithin(await this.#welcome(hello), CONNECT_MS_MAX);
    let first = await channel.receiveWithin(LINK_SILENCE_MS_MAX);
    if (first?.kind === 'root-key-request') {
      await channel.sendWithin(await rootKeyFor(deps, hello, first), CONNECT_MS_MAX);
      first = await channel.receiveWithin(LINK_SILENCE_MS_MAX);
    }
    // A connection that only tries the link, or fetches the root key, leaves the secondary's session alone.
    if (first === undefined) return;
    const follow = expectFrame(first, 'follow');
    await keepReportedFilters(deps, hello, follow);
    const parts = {
      ...this.#parts,
      deps,
      members: () => this.members(),
      connected: () => this.#parts.connected(hello, follow),
      pinged: (ping: Ping) => this.#parts.pinged(hello, ping),
    };
    const sender = new ChangeSender(
      parts,
      new Session(deps.env, channel, BULK_KINDS, 'secondary', signal),
      hello,
      follow,
    );
    const isEnrolled = async () => holdsPin(await deps.barrier.read((tx) => SECONDARIES.find(tx, id)), pin);
    await this.sessions.serve(sender, isEnrolled);
    await this.#parts.disconnected();
  }

  async #welcome({ wantsRootKey, packageKey }: Hello): Promise<Welcome> {
    const { barrier, env } = this.#deps;
    const greeting = greetingOf(this.#deps, this.#row, await barrier.read(currentEpoch));
    const strict = (await readSealConfig(barrier.ledger))?.strict === true;
    const key = barrier.rootKey();
    try {
      const rootKey = wantsRootKey ? sealTo(env.crypto, packageKey, 'bootstrap', key) : EMPTY;
      const head = barrier.ledger.head();
      return {
        kind: 'welcome',
        scans: true,
        measures: true,
        interleaves: true,
        ...greeting,
        head,
        addresses: this.#parts.addresses(),
        rootKey,
        strict,
        rootKeyIds: rootKeyIdsOf(barrier),
      };
    } finally {
      wipe(key);
    }
  }
}
