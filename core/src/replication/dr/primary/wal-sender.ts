/**
 * A DR primary's work on the connection of one secondary. It answers the secondary's heartbeats (pings) with pongs. It serves a
 * Merkle sync or a file copy until it accepts the secondary's position, and ships whole WAL entries from then on.
 *
 * A primary that knows of damage in its data serves no sync and no copy. It still streams its WAL, whose entries have their own
 * hashes, unless its Merkle index is lost too.
 */

import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { DEMOTE_DRAIN_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import { unsupported } from '../../../storage/ledger/features.ts';
import { DamagedEntry, type Head, type Ledger } from '../../../storage/ledger/ledger.ts';
import type { QuorumSubmissions } from '../../../storage/seal/key-proofs.ts';
import type { LinkLoad } from '../../link/frames/bulk-lane.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { softwareOf, tooOldText } from '../../link/program.ts';
import { RisingIndex } from '../../skeleton/rising-index.ts';
import type { RootKeyRequest, RootKeyResponse } from '../../skeleton/root-key/frames.ts';
import type { Session } from '../../skeleton/session.ts';
import type { Sender } from '../../skeleton/session-table.ts';
import { type Feed, locateInWal, Shipper } from '../../skeleton/shipper.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { SyncRequests } from '../../sync/client.ts';
import type { CheckpointRequest } from '../../sync/file-frames.ts';
import type { FileConnection } from '../../sync/file-server.ts';
import type { SyncRequest } from '../../sync/frames.ts';
import { intactEntriesOf, repairFromPeer, reportRepaired } from '../../sync/intact-copies.ts';
import { serveSyncRequest, serveTrieRequest } from '../../sync/server.ts';
import { VerificationRequests } from '../../sync/verification.ts';
import type { Frame, FrameKind } from '../protocol/frames.ts';
import type { Hello, ReportedSuccessor } from '../protocol/handshake.ts';
import type { Ping } from '../protocol/heartbeat.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import type { Ack, Follow, Records, Rotation } from '../protocol/stream.ts';
import type { DurabilityMode } from '../safety/settings.ts';
import { TEXT } from '../texts.ts';
import type { PongRequest } from '../witness/primary-side.ts';
import { LeaseRequests } from './lease-requests.ts';
import type { Heartbeat, LeaseRequest, SessionView } from './session-view.ts';

/** Vault's metric for the RPC that each request corresponds to. */
const METRIC_OF: { readonly [kind in FrameKind]?: string } = {
  ping: 'vault.replication.rpc.dr.server.echo',
  follow: 'vault.replication.rpc.server.guard_hash_request',
  'bootstrap-request': 'vault.replication.rpc.server.bootstrap_request',
  'nodes-request': 'vault.replication.rpc.server.conflicting_pages_request',
  'fetch-request': 'vault.replication.rpc.dr.server.fetch_keys_request',
  'range-request': 'vault.replication.rpc.dr.server.fetch_keys_request',
  'scan-request': 'vault.replication.rpc.dr.server.fetch_keys_request',
  'log-request': 'vault.replication.rpc.server.stream_wals_request',
};

const REPAIR_MS_MAX = 60_000;

export type WalSenderDeps = {
  readonly env: Env;
  readonly ledger: Ledger;
  readonly session: Session<Frame>;
  readonly hello: Hello;
  readonly files: FileConnection;
  /** Returns what the next pong asks of this secondary, such as a grant of the write lease. */
  readonly ask: (to: SessionView) => PongRequest;
  /** Returns the durability mode for this secondary. */
  readonly mode: () => DurabilityMode;
  /** When the write lease that this secondary last granted, in its previous session, was requested. */
  readonly leaseAsked: LeaseRequest | undefined;
  readonly keyProofs?: QuorumSubmissions | undefined;
  readonly isStrict: () => boolean;
  readonly sealReport: () => SealReport | undefined;
  readonly reportsDigest: () => string;
  readonly connected: () => void;
  /** The secondary has acknowledged WAL entries or granted the lease. */
  readonly confirmed: () => void;
  readonly self: () => { readonly apiAddress: string; readonly clusterAddresses: readonly string[] };
  /** Where the other secondaries will listen if they are promoted. */
  readonly successorsAt: () => readonly string[];
  /** The cluster that replaced this primary, if it is fenced and knows. */
  readonly successor: () => ReportedSuccessor | undefined;
  /**
   * Returns the root key, encrypted to `publicKey`. Undefined when that is not the key that the secondary enrolled with (its
   * package key).
   */
  readonly encryptedRootKey: (publicKey: Bytes) => Promise<Bytes | undefined>;
  readonly answerRootKey: (request: RootKeyRequest) => Promise<RootKeyResponse>;
};

type Stage =
  /** `pinned`: the first WAL entry that its sync will replay; undefined before a sync starts. */
  | { readonly kind: 'comparing'; readonly pinned: number | undefined }
  /** `applied` trails the acknowledged index during a backlog. */
  | { readonly kind: 'shipping'; phase: 'backfill' | 'stream'; applied: number };

export class WalSender implements Sender<SessionView> {
  readonly hello: Hello;
  readonly session: Session<Frame>;
  readonly #deps: WalSenderDeps;
  readonly #shipper: Shipper<Records | Rotation>;
  readonly #peer: Pick<
    SessionView,
    'id' | 'clusterId' | 'clusterName' | 'instanceId' | 'software' | 'apiLevel' | 'abilities'
  >;
  readonly #lease: LeaseRequests;
  readonly #files: FileConnection;
  #load: LinkLoad | undefined;
  readonly #entries = new SyncRequests((request) => this.#send(request));
  readonly #verification: VerificationRequests;
  /** Counts the acknowledgements. */
  readonly #acks = new RisingIndex(0);
  #isRefusing = false;
  #stage: Stage = { kind: 'comparing', pinned: undefined };
  #heartbeat: Heartbeat;

  constructor(deps: WalSenderDeps) {
    const { env, ledger, hello, session } = deps;
    const { secondaryId: id, clusterId, clusterName, instanceId, apiAddress, clusterAddresses } = hello;
    const build = { software: softwareOf(hello), apiLevel: hello.apiLevel, abilities: hello.abilities };
    this.hello = hello;
    this.session = session;
    this.#deps = deps;
    this.#shipper = new Shipper(env, ledger, this.#feed(), session.signal);
    this.#peer = { id, clusterId, clusterName, instanceId, ...build };
    this.#lease = new LeaseRequests(env.clock, deps.leaseAsked);
    session.own(this.#entries);
    this.#files = deps.files;
    this.#verification = new VerificationRequests(ledger.integrity);
    const unmeasured = { clockSkewMs: 0, roundTripMs: 0, canaryAgeMs: 0, strandedRecords: 0 };
    this.#heartbeat = {
      lastHeartbeat: undefined,
      held: undefined,
      apiAddress,
      clusterAddresses,
      ...unmeasured,
    };
  }

  view(): SessionView {
    const stage = this.#stage;
    const shipping = stage.kind === 'shipping' ? stage : undefined;
    return {
      ...this.#peer,
      ...this.#heartbeat,
      phase: shipping?.phase ?? 'compare',
      durable: this.#shipper.acknowledged,
      applied: shipping?.applied,
      pinned: stage.kind === 'comparing' ? stage.pinned : undefined,
      connected: !this.session.signal.aborted,
      lastHeardMonotonic: this.session.lastHeardMonotonic,
      bytesSent: this.session.connection.bytesSent,
      load: this.#load,
      leaseAsked: this.#lease.lastGranted,
    };
  }

  run(): Promise<void> {
    return this.#shipper.metering(() =>
      this.session.run((frame) => this.#handleFrame(frame), this.#deps.connected),
    );
  }

  readonly strandedRows: StrandedRows = async (prefix, after) => {
    // A command such as `update-primary` connects for one request, sends no heartbeat, and fails on any other frame.
    if (this.#heartbeat.lastHeartbeat === undefined && this.#stage.kind === 'comparing')
      throw new Fault('it does not follow this cluster yet');
    return (await this.session.request({ kind: 'stranded-request', prefix, after }, 'stranded-answer')).rows;
  };

  /** Repairs damaged entries with the secondary's copies, and returns how many. One that does not respond is disconnected. */
  async repair(): Promise<number> {
    const { env, ledger } = this.#deps;
    const deadline = createScope(this.session.signal);
    env.timers.sleep(REPAIR_MS_MAX, deadline.signal).then(
      () => this.session.close(),
      () => undefined,
    );
    return repairFromPeer(ledger, this.#entries).finally(() => deadline.end());
  }

  /** Waits, bounded, until the secondary has acknowledged `head`. Returns whether it has. */
  async drain(head: Head): Promise<boolean> {
    if (this.#stage.kind === 'shipping') return this.#shipper.holds(head.index, DEMOTE_DRAIN_MS_MAX);
    this.session.close();
    return false;
  }

  /**
   * Tells a secondary that holds `head` that it is the last, and waits for one more acknowledgement, which confirms that
   * the secondary has stored this. A secondary that does not respond in time is disconnected.
   */
  async seal(head: Head): Promise<void> {
    const { session } = this;
    const { timers } = this.#deps.env;
    if ((this.#shipper.acknowledged ?? 0) < head.index || session.signal.aborted) return;
    const confirmed = this.#acks.reachedWithin(
      this.#acks.value + 1,
      DEMOTE_DRAIN_MS_MAX,
      timers,
      session.signal,
    );
    session.spawn(() => session.send({ kind: 'sealed', head }));
    if (!(await confirmed)) session.close();
  }

  #feed(): Feed<Records | Rotation> {
    const { env, ledger } = this.#deps;
    return {
      lastIndex: () => ledger.head().index,
      advanced: (index, signal) => ledger.advanced(index, signal),
      batchOf(records, index, rotates) {
        const head = ledger.head();
        return {
          frame: {
            kind: rotates ? 'rotation' : 'records',
            records,
            head: index === head.index ? head : undefined,
          },
          index,
        };
      },
      send: async (frame) => {
        if (ledger.integrity.isIndexLost) throw new Fault(TEXT.primaryDamaged);
        await this.#send(frame);
        assert(this.#stage.kind === 'shipping', 'WAL entries follow an accepted position');
        if (frame.head !== undefined) this.#stage.phase = 'stream';
        env.metrics.sample('vault.logshipper.streamWALs.scanned_entries', frame.records.length);
      },
    };
  }

  #send(frame: Frame): Promise<void> {
    // The feature may have come into use since the handshake, and the frame may hold its data.
    const lacking = unsupported(this.#deps.ledger.features(), this.#peer.abilities.features);
    if (lacking.length > 0) return Promise.reject(new Fault(tooOldText('the secondary', lacking)));
    return this.session.send(frame);
  }

  #handleFrame(frame: Frame): Promise<void> {
    const { metrics, clock } = this.#deps.env;
    const [metric, receivedAt] = [METRIC_OF[frame.kind], this.session.lastHeardMonotonic];
    const handle = async () => {
      await this.#dispatch(frame);
      if (metric !== undefined) metrics.sample(metric, clock.monotonic() - receivedAt);
    };
    return 'id' in frame && frame.kind.endsWith('-request') ? this.session.respond(handle) : handle();
  }

  #dispatch(frame: Frame): Promise<void> | void {
    switch (frame.kind) {
      case 'ping':
        return this.#onPing(frame);
      case 'ack':
        return this.#onAck(frame);
      case 'grant':
        this.#lease.granted(frame.sequence, !frame.isUnstored);
        return this.#deps.confirmed();
      case 'stranded-answer':
        return this.session.deliver(frame);
      case 'entries-answer':
        return this.#entries.deliver(frame);
      case 'follow':
        return this.#onFollow(frame);
      case 'bootstrap-request':
        return this.#onRootKeyRequest(frame.publicKey);
      case 'root-key-request':
        return this.#deps.answerRootKey(frame).then((response) => this.#send(response));
      case 'rotation-taken':
        return this.#shipper.rotationTaken();
      case 'head-request':
      case 'nodes-request':
      case 'fetch-request':
      case 'range-request':
      case 'scan-request':
      case 'size-request':
      case 'log-request':
      case 'hash-request':
        return this.#onSyncRequest(frame);
      case 'checkpoint-request':
        if (this.#deps.ledger.integrity.isDamaged) return this.#refuseWhileDamaged();
        return this.#onCheckpointRequest(frame);
      case 'piece-request':
        return this.#files.piece(frame).then((response) => this.#send(response));
      case 'part':
      case 'credit':
        return;
      default:
        throw new MalformedFrame(`a secondary does not send ${frame.kind}`);
    }
  }

  #onPing(ping: Ping): Promise<void> {
    const { env, ledger, ask, keyProofs, sealReport, self, successorsAt } = this.#deps;
    const { sequence, apiAddress, clusterAddresses, clockSkewMs, roundTripMs, canaryAgeMs, strandedRecords } =
      ping;
    const now = env.clock.now();
    const head = ledger.head();
    const held = ping.syncing ? undefined : ping.head;
    if (held !== undefined) this.#noteApplied(held.index);
    const provedEqual = held?.root === head.root ? now : this.#heartbeat.provedEqual;
    const reported = { apiAddress, clusterAddresses, clockSkewMs, roundTripMs, canaryAgeMs, strandedRecords };
    this.#heartbeat = {
      ...reported,
      seal: ping.seal,
      nodesLack: ping.nodesLack,
      unverified: ping.unverified,
      failover: ping.failover,
      plugins: ping.plugins,
      lastHeartbeat: now,
      held,
      provedEqual,
    };
    env.metrics.gauge('vault.replication.rpc.server.last_heartbeat', Math.floor(now / 1000));
    this.#load = this.#shipper.load(this.session.throughput());
    const asked = ask(this.view());
    this.#lease.requested(sequence, asked);
    const successor = this.#deps.successor();
    return this.#send({
      kind: 'pong',
      sequence,
      time: now,
      head,
      ...self(),
      successorsAt: successorsAt(),
      ...(successor !== undefined && { successor }),
      leaseMs: asked.leaseMs,
      failover: asked.failover,
      load: this.#load,
      durability: this.#deps.mode(),
      keyProof: keyProofs?.latest(),
      seal: sealReport(),
      reports: this.#deps.reportsDigest(),
      verified: this.#verification.answer(ping.verifyRequest),
    });
  }

  #onAck({ index, unapplied = 0 }: Ack): void {
    this.#shipper.acknowledge(index);
    this.#noteApplied(index - unapplied);
    this.#deps.confirmed();
    this.#acks.raise(this.#acks.value + 1);
  }

  /** A ping may report a WAL entry as applied before its acknowledgement arrives. */
  #noteApplied(index: number): void {
    if (this.#stage.kind !== 'shipping') return;
    this.#stage.applied = Math.max(this.#stage.applied, Math.min(index, this.#shipper.acknowledged ?? 0));
  }

  async #onFollow(request: Follow): Promise<void> {
    if (this.#stage.kind !== 'comparing') throw new MalformedFrame('requested the stream twice');
    const { env, ledger } = this.#deps;
    this.session.spawn(() => this.#files.release());
    const head = ledger.head();
    const result = await locateInWal(ledger, request);
    const { isDamaged, isIndexLost } = ledger.integrity;
    if (result === 'following' ? isIndexLost : isDamaged) return this.#refuseWhileDamaged();
    env.metrics.increment(
      `vault.logshipper.streamWALs.${result === 'following' ? 'guard_found' : 'missing_guard'}`,
    );
    await this.#send({ kind: 'follow-answer', result, oldest: ledger.unbrokenFrom() });
    if (result !== 'following') return;
    const { index } = request;
    this.#stage = { kind: 'shipping', phase: index === head.index ? 'stream' : 'backfill', applied: index };
    this.#shipper.startAfter(index);
    this.#shipper.acknowledge(index);
    this.#deps.confirmed();
    this.session.spawn(() => this.#shipper.stream());
  }

  async #onSyncRequest(request: SyncRequest): Promise<void> {
    const { ledger } = this.#deps;
    const send = (response: Frame) => this.#send(response);
    // A secondary that is streaming fetches entries only to repair its own damaged ones.
    if (request.kind === 'fetch-request' && this.#stage.kind === 'shipping')
      return serveTrieRequest(intactEntriesOf(ledger), request, send);
    if (ledger.integrity.isDamaged) return this.#refuseWhileDamaged();
    if (request.kind === 'head-request') this.#pinLog();
    try {
      await serveSyncRequest(ledger, request, send);
    } catch (error) {
      if (!(error instanceof DamagedEntry)) throw error;
      this.#refuseWhileDamaged();
    }
  }

  /**
   * Refuses to serve from damaged data. The secondary may have the only intact copy, so this first tries a repair from it. The
   * connection's reader handles its responses meanwhile.
   */
  #refuseWhileDamaged(): void {
    if (this.#isRefusing) return;
    this.#isRefusing = true;
    const { env, ledger } = this.#deps;
    this.session.spawn(async () => {
      reportRepaired(env, await this.repair(), `the DR secondary ${this.#peer.id}`);
      if (ledger.integrity.isDamaged)
        await this.#send({ kind: 'refuse', code: 'busy', text: TEXT.primaryDamaged });
      this.session.close();
    });
  }

  async #onCheckpointRequest(request: CheckpointRequest): Promise<void> {
    this.#pinLog(this.#files.heldAt(request));
    await this.#send(await orAborted(this.#files.checkpoint(request), this.session.signal));
  }

  /** Retains the WAL after `index`, where a sync or a file copy starts: the secondary replays those entries afterwards. */
  #pinLog(index = this.#deps.ledger.head().index): void {
    if (this.#stage.kind !== 'comparing') return;
    this.#stage = { kind: 'comparing', pinned: this.#stage.pinned ?? index + 1 };
  }

  async #onRootKeyRequest(publicKey: Bytes): Promise<void> {
    const sealed = await this.#deps.encryptedRootKey(publicKey);
    const strict = this.#deps.isStrict();
    if (sealed !== undefined) return this.#send({ kind: 'bootstrap-package', sealed, strict });
    await this.#send({ kind: 'refuse', code: 'used', text: TEXT.otherPackageKey });
    throw new Fault('requested the root key for a key that is not its package key');
  }
}
