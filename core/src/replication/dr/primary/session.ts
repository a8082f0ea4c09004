/**
 * One admitted secondary, seen from the primary. One task reads frames and responds to each in order. Once the secondary's
 * position is accepted, a `Shipper` runs beside it. The session ends when the secondary stops sending or stops reading.
 *
 * A primary that knows of damage in its data serves no sync and no copy. It still streams its WAL, whose entries have their own
 * hashes, unless its Merkle index is lost too.
 */

import { AssertionError, assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { Env, Log } from '../../../base/env.ts';
import { DEMOTE_DRAIN_MS_MAX, LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import { unsupported } from '../../../storage/ledger/features.ts';
import { DamagedEntry, type Head, type Ledger } from '../../../storage/ledger/ledger.ts';
import type { KeyProofs } from '../../../storage/seal/key-proofs.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { abilitiesOf, softwareOf, tooOldText } from '../../link/program.ts';
import { StrandedRequests } from '../../skeleton/stranded/requests.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { SyncRequests } from '../../sync/client.ts';
import type { CheckpointRequest } from '../../sync/file-frames.ts';
import { FileServer } from '../../sync/file-server.ts';
import { hashAt } from '../../sync/fork.ts';
import type { SyncRequest } from '../../sync/frames.ts';
import { healFrom, intactEntriesOf, reportHealed } from '../../sync/intact-copies.ts';
import { serveSyncRequest, serveTrieRequest } from '../../sync/server.ts';
import { VerificationRequests } from '../../sync/verification.ts';
import {
  type Channel,
  type Frame,
  type FrameKind,
  HEAL_VERSION,
  STRANDED_VERSION,
} from '../protocol/frames.ts';
import type { Ping } from '../protocol/heartbeat.ts';
import type { Hello } from '../protocol/hello.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import type { Ack, Follow } from '../protocol/stream.ts';
import type { SaidSuccessor } from '../protocol/successor.ts';
import { Waiters } from '../safety/waiters.ts';
import { TEXT } from '../texts.ts';
import { LeaseRequests } from './lease-requests.ts';
import type { Heartbeat, Moment, SessionView } from './session-view.ts';
import { Shipper } from './shipper.ts';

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

const HEAL_MS_MAX = 60_000;

export type SessionDeps = {
  readonly env: Env;
  readonly ledger: Ledger;
  readonly channel: Channel;
  readonly hello: Hello;
  /** Length of the write lease to request; undefined when none is configured. */
  readonly leaseMs: number | undefined;
  /** The last grant of this secondary's previous session. */
  readonly leaseAsked: Moment | undefined;
  readonly keyProofs?: KeyProofs | undefined;
  readonly isStrict: () => boolean;
  readonly sealReport: () => SealReport | undefined;
  /** The secondary has acknowledged records or granted the lease. */
  readonly confirmed: () => void;
  readonly self: () => { readonly apiAddress: string; readonly clusterAddresses: readonly string[] };
  /** Where the other secondaries will listen if they are promoted. */
  readonly successorsAt: () => readonly string[];
  /** The cluster that replaced this primary, if it is fenced and knows. */
  readonly successor: () => SaidSuccessor | undefined;
  /** Undefined when `publicKey` is not the secondary's package key. */
  readonly encryptedRootKey: (publicKey: Bytes) => Promise<Bytes | undefined>;
};

type Stage =
  /** `pinned`: the first record that its sync will replay; undefined before a sync starts. */
  | { readonly kind: 'comparing'; readonly pinned: number | undefined }
  | { readonly kind: 'shipping'; readonly shipper: Shipper };

export class Session {
  readonly id: string;
  readonly #deps: SessionDeps;
  readonly #log: Log;
  readonly #scope: Scope = createScope();
  readonly #peer: Pick<
    SessionView,
    'id' | 'clusterId' | 'clusterName' | 'instanceId' | 'software' | 'abilities'
  >;
  readonly #lease: LeaseRequests;
  readonly #stranded: StrandedRequests;
  readonly #files: FileServer;
  readonly #entries = new SyncRequests((request) => this.#send(request));
  readonly #verification: VerificationRequests;
  #isRefusing = false;
  /** Woken by each acknowledgement, and by the end of the session. */
  readonly #waiters: Waiters;
  #stage: Stage = { kind: 'comparing', pinned: undefined };
  #heartbeat: Heartbeat;
  #lastHeardMonotonic: number;
  #acknowledgements = 0;

  constructor(deps: SessionDeps) {
    const { env, hello } = deps;
    const { secondaryId: id, clusterId, clusterName, instanceId, apiAddress, clusterAddresses } = hello;
    const build = { software: softwareOf(hello), abilities: abilitiesOf(hello) };
    this.id = id;
    this.#deps = deps;
    this.#log = env.log.named('replication');
    this.#peer = { id, clusterId, clusterName, instanceId, ...build };
    this.#lease = new LeaseRequests(env.clock, deps.leaseAsked);
    this.#stranded = new StrandedRequests((frame) => this.#send(frame), env.timers, this.#scope.signal);
    this.#files = new FileServer({
      clock: env.clock,
      log: this.#log,
      copies: deps.ledger.fileCopies(),
      secondary: id,
    });
    this.#verification = new VerificationRequests(deps.ledger.integrity);
    this.#waiters = new Waiters(env.timers);
    this.#lastHeardMonotonic = env.clock.monotonic();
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
    const shipper = stage.kind === 'shipping' ? stage.shipper : undefined;
    return {
      ...this.#peer,
      ...this.#heartbeat,
      phase: shipper?.phase ?? 'compare',
      durable: shipper?.acknowledged,
      applied: shipper?.applied,
      pinned: stage.kind === 'comparing' ? stage.pinned : undefined,
      connected: !this.#ended,
      lastHeardMonotonic: this.#lastHeardMonotonic,
      bytesSent: this.#deps.channel.connection.bytesSent,
      leaseAsked: this.#lease.lastGranted,
    };
  }

  /** Serves until the connection ends. Never rejects for anything the secondary does. */
  async run(): Promise<void> {
    try {
      await this.#read();
      this.#log.write('info', 'a secondary disconnected', { secondary: this.id });
    } catch (error) {
      this.#log.write('warn', 'lost the connection to a secondary', {
        secondary: this.id,
        error: String(error),
      });
    } finally {
      this.close();
      this.#entries.close(new Fault('the secondary has disconnected'));
      const ending = this.#scope.end();
      this.#waiters.wake();
      await ending;
      await this.#files.release();
    }
  }

  close(): void {
    this.#deps.channel.close();
  }

  /** Throws Fault when the secondary's release cannot serve its stranded sets. */
  strandedRows(): StrandedRows {
    if (this.#deps.hello.version < STRANDED_VERSION) throw new Fault('it runs an earlier release');
    return (prefix, after) => this.#stranded.request(prefix, after);
  }

  /** Repairs damaged entries with the secondary's copies, and returns how many. One that does not respond is disconnected. */
  async heal(): Promise<number> {
    const { env, ledger, hello } = this.#deps;
    if (hello.version < HEAL_VERSION) return 0;
    const deadline = createScope(this.#scope.signal);
    env.timers.sleep(HEAL_MS_MAX, deadline.signal).then(
      () => this.close(),
      () => undefined,
    );
    return healFrom(ledger, this.#entries).finally(() => deadline.end());
  }

  /** Waits, bounded, until the secondary has acknowledged `head`. Returns whether it has. */
  async drain(head: Head): Promise<boolean> {
    if (this.#stage.kind === 'comparing') {
      this.close();
      return false;
    }
    await this.#waiters.until(() => this.#holds(head) || this.#ended, DEMOTE_DRAIN_MS_MAX);
    return this.#holds(head);
  }

  /**
   * Tells a secondary that holds `head` that it is the last, and waits for one more acknowledgement, which confirms that
   * the secondary has stored this. A secondary that does not respond in time is disconnected.
   */
  async seal(head: Head): Promise<void> {
    if (!this.#holds(head) || this.#ended) return;
    const before = this.#acknowledgements;
    const settled = () => this.#acknowledgements > before || this.#ended;
    void this.#deps.channel.send({ kind: 'sealed', head }).catch(() => undefined);
    await this.#waiters.until(settled, DEMOTE_DRAIN_MS_MAX);
    if (!settled()) this.close();
  }

  get #ended(): boolean {
    return this.#scope.signal.aborted;
  }

  #holds(head: Head): boolean {
    return this.#stage.kind === 'shipping' && this.#stage.shipper.acknowledged >= head.index;
  }

  /** Bounded: a secondary that sends requests and never reads would hold its slot and the response forever. */
  #send(frame: Frame): Promise<void> {
    // The feature may have come into use since the handshake, and the frame may hold its data.
    const lacking = unsupported(this.#deps.ledger.features(), this.#peer.abilities.features);
    if (lacking.length > 0) return Promise.reject(new Fault(tooOldText('the secondary', lacking)));
    if (frame.kind === 'records' && this.#deps.ledger.integrity.isIndexLost)
      return Promise.reject(new Fault(TEXT.primaryDamaged));
    return this.#deps.channel.sendWithin(frame, LINK_SILENCE_MS_MAX);
  }

  async #read(): Promise<void> {
    const { env, channel } = this.#deps;
    for (;;) {
      const frame = await channel.receiveWithin(LINK_SILENCE_MS_MAX);
      if (frame === undefined) return;
      const received = env.clock.monotonic();
      this.#lastHeardMonotonic = received;
      await this.#dispatch(frame);
      if (frame.kind === 'ping') await this.#files.releaseIfIdle();
      const metric = METRIC_OF[frame.kind];
      if (metric !== undefined) env.metrics.sample(metric, env.clock.monotonic() - received);
    }
  }

  #dispatch(frame: Frame): Promise<void> | void {
    switch (frame.kind) {
      case 'ping':
        return this.#onPing(frame);
      case 'ack':
        return this.#onAck(frame);
      case 'grant':
        this.#lease.granted(frame.sequence);
        return this.#deps.confirmed();
      case 'stranded-answer':
        return this.#stranded.deliver(frame.rows);
      case 'entries-answer':
        return this.#entries.deliver(frame);
      case 'follow':
        return this.#onFollow(frame);
      case 'bootstrap-request':
        return this.#onRootKeyRequest(frame.publicKey);
      case 'head-request':
      case 'nodes-request':
      case 'fetch-request':
      case 'range-request':
      case 'scan-request':
      case 'log-request':
      case 'hash-request':
        return this.#onSyncRequest(frame);
      case 'checkpoint-request':
        if (this.#deps.ledger.integrity.isDamaged) return this.#refuseWhileDamaged();
        return this.#onCheckpointRequest(frame);
      case 'piece-request':
        return this.#files.piece(frame).then((response) => this.#send(response));
      default:
        throw new MalformedFrame(`a secondary does not send ${frame.kind}`);
    }
  }

  #onPing(ping: Ping): Promise<void> {
    const { env, ledger, leaseMs, keyProofs, sealReport, self, successorsAt } = this.#deps;
    const { sequence, apiAddress, clusterAddresses, clockSkewMs, roundTripMs, canaryAgeMs, strandedRecords } =
      ping;
    const now = env.clock.now();
    const head = ledger.head();
    const held = ping.syncing ? undefined : ping.head;
    if (held !== undefined && this.#stage.kind === 'shipping') this.#stage.shipper.noteApplied(held.index);
    const provedEqual = held?.root === head.root ? now : this.#heartbeat.provedEqual;
    const reported = { apiAddress, clusterAddresses, clockSkewMs, roundTripMs, canaryAgeMs, strandedRecords };
    this.#heartbeat = {
      ...reported,
      seal: ping.seal,
      nodesLack: ping.nodesLack,
      unverified: ping.unverified,
      lastHeartbeat: now,
      held,
      provedEqual,
    };
    env.metrics.gauge('vault.replication.rpc.server.last_heartbeat', Math.floor(now / 1000));
    if (leaseMs !== undefined) this.#lease.requested(sequence);
    const successor = this.#deps.successor();
    return this.#send({
      kind: 'pong',
      sequence,
      time: now,
      head,
      ...self(),
      successorsAt: successorsAt(),
      ...(successor !== undefined && { successor }),
      ...(leaseMs !== undefined && { leaseMs }),
      keyProof: keyProofs?.latest(),
      seal: sealReport(),
      verified: this.#verification.answer(ping.verifyRequest),
    });
  }

  #onAck({ index, unapplied = 0 }: Ack): void {
    if (this.#stage.kind !== 'shipping') throw new MalformedFrame('acknowledged what was not sent');
    this.#stage.shipper.acknowledge(index);
    this.#stage.shipper.noteApplied(index - unapplied);
    this.#acknowledgements += 1;
    this.#deps.confirmed();
    this.#waiters.wake();
  }

  async #onFollow(request: Follow): Promise<void> {
    if (this.#stage.kind !== 'comparing') throw new MalformedFrame('requested the stream twice');
    const { env, ledger } = this.#deps;
    const head = ledger.head();
    const retained = request.index + 1 >= ledger.unbrokenFrom();
    const mine = await hashAt(ledger, request.index);
    const fits = request.index <= head.index && (mine === undefined || mine === request.hash);
    const result = !fits ? 'diverged' : !retained || mine === undefined ? 'behind' : 'following';
    const { isDamaged, isIndexLost } = ledger.integrity;
    if (result === 'following' ? isIndexLost : isDamaged) return this.#refuseWhileDamaged();
    env.metrics.increment(
      `vault.logshipper.streamWALs.${result === 'following' ? 'guard_found' : 'missing_guard'}`,
    );
    await this.#send({ kind: 'follow-answer', result, oldest: ledger.unbrokenFrom() });
    if (result === 'following') this.#startShipping(request.index, head.index);
  }

  #startShipping(index: number, headIndex: number): void {
    assert(this.#stage.kind === 'comparing', 'a session ships at most one stream');
    const { env, ledger, confirmed } = this.#deps;
    const shipper = new Shipper(
      { ledger, metrics: env.metrics, send: (frame) => this.#send(frame) },
      index,
      headIndex,
    );
    this.#stage = { kind: 'shipping', shipper };
    confirmed();
    this.#scope.run(
      (signal) => shipper.run(signal),
      (error) => {
        const level = error instanceof AssertionError ? 'error' : 'debug';
        this.#log.write(level, 'stopped streaming WAL to a secondary', {
          secondary: this.id,
          error: String(error),
        });
        this.close();
      },
    );
  }

  async #onSyncRequest(request: SyncRequest): Promise<void> {
    const { ledger } = this.#deps;
    const send = (response: Frame) => this.#send(response);
    // A secondary that streams only fetches entries that are damaged there.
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

  /** The secondary may have the only intact copy, so it is asked for that first. The reader takes its responses meanwhile. */
  #refuseWhileDamaged(): void {
    if (this.#isRefusing) return;
    this.#isRefusing = true;
    const { env, ledger } = this.#deps;
    const refuse = async () => {
      reportHealed(env, await this.heal(), `the DR secondary ${this.id}`);
      if (ledger.integrity.isDamaged)
        await this.#send({ kind: 'refuse', code: 'busy', text: TEXT.primaryDamaged });
      this.close();
    };
    this.#scope.run(refuse, () => this.close());
  }

  /** Beside the reader, which goes on responding to pings. */
  #onCheckpointRequest(request: CheckpointRequest): void {
    this.#pinLog();
    this.#scope.run(
      async (signal) => this.#send(await orAborted(this.#files.checkpoint(request), signal)),
      (error) => {
        this.#log.write('warn', 'could not send a checkpoint', { secondary: this.id, error: String(error) });
        this.close();
      },
    );
  }

  /** A sync or a file copy starts now, and is followed by everything that is written from now on. */
  #pinLog(): void {
    if (this.#stage.kind !== 'comparing') return;
    this.#stage = { kind: 'comparing', pinned: this.#stage.pinned ?? this.#deps.ledger.head().index + 1 };
  }

  async #onRootKeyRequest(publicKey: Bytes): Promise<void> {
    const sealed = await this.#deps.encryptedRootKey(publicKey);
    const strict = this.#deps.isStrict();
    if (sealed !== undefined) return this.#send({ kind: 'bootstrap-package', sealed, strict });
    await this.#send({ kind: 'refuse', code: 'used', text: TEXT.otherPackageKey });
    throw new Fault('requested the root key for a key that is not its package key');
  }
}
