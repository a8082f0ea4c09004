/**
 * A DR secondary's work on one connection: catches up, applies the stream, and checks its Merkle root against the primary's. The
 * welcome is the primary's handshake response, and a pong is its reply to a heartbeat (a ping). Both announce its head, the
 * position of its newest WAL entry. The inbox stores WAL entries that are acknowledged but not yet applied. The quarantine keeps
 * the entries that a Merkle sync has replaced, until the primary has verified its own data.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { GROUP_COMMIT_TRANSACTIONS_MAX } from '../../../base/limits.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { durableIndex } from '../../../storage/ledger/inbox/durable-index.ts';
import { Divergence, type Head, type KeyEntries, type Ledger } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { softwareOf } from '../../link/program.ts';
import { AnnouncedHeads } from '../../skeleton/announced-heads.ts';
import type { Receiver } from '../../skeleton/follower.ts';
import { Quarantine } from '../../skeleton/stranded/quarantine.ts';
import { type StrandedRows, strandedRowsToSend } from '../../skeleton/stranded/rows.ts';
import { type EntrySource, intactEntriesOf } from '../../sync/intact-copies.ts';
import type { Dialled } from '../protocol/dial.ts';
import { NO_HEAD } from '../protocol/greeting.ts';
import type { GrantResult, Pong } from '../protocol/heartbeat.ts';
import { sealReportOf } from '../protocol/seal-report.ts';
import type { Records, Rotation } from '../protocol/stream.ts';
import type { ReportedMode } from '../rows.ts';
import { keyringOf } from '../stranded/own-writes.ts';
import { adoptKeysOver } from './adopt-keys.ts';
import { catchUp } from './catch-up.ts';
import type { FollowerContext } from './follower-context.ts';
import { type FrameHandler, type PingFacts, PrimaryConnection } from './primary-connection.ts';
import type { Freshness } from './view.ts';

/**
 * The largest lag at which WAL entries are applied as they arrive, with a single disk sync. With more, they are first stored in
 * the ledger's inbox, and applied later.
 */
const DIRECT_RECORDS_MAX: number = GROUP_COMMIT_TRANSACTIONS_MAX;

export class WalReceiver implements Receiver, FrameHandler {
  readonly strandedRows: StrandedRows;
  readonly entries: FrameHandler['entries'];
  readonly #quarantine: Quarantine;
  readonly #context: FollowerContext;
  readonly #ledger: Ledger;
  readonly #dialled: Dialled;
  readonly #software: string;
  readonly #scope: Scope;
  readonly #connection: PrimaryConnection;
  readonly #adoptKeys: KeyEntries['adopt'];
  readonly #announced = new AnnouncedHeads<Freshness>();
  /** The primary has accepted our position, so equal indexes must have equal Merkle roots from here on. */
  #onSameLog = false;
  /** The primary has announced its demotion. If it is promoted again, that is learned on another connection. */
  #primaryDemoted = false;
  #durability: ReportedMode | undefined;

  /** `helloMonotonic` is a time before the hello was sent. */
  constructor(context: FollowerContext, dialled: Dialled, helloMonotonic: number, parent: Signal) {
    this.#context = context;
    this.#ledger = context.barrier.ledger;
    this.#dialled = dialled;
    this.#software = softwareOf(dialled.welcome);
    this.#scope = createScope(parent);
    this.#connection = new PrimaryConnection(context.env, dialled.channel, this, parent);
    this.#adoptKeys = adoptKeysOver(context, this.#connection);
    this.#announced.add(dialled.welcome.head.index, {
      primaryTime: dialled.welcome.time,
      monotonic: helloMonotonic,
    });
    this.strandedRows = strandedRowsToSend(context.barrier);
    this.entries = intactEntriesOf(this.#ledger);
    this.#quarantine = new Quarantine({
      env: context.env,
      barrier: context.barrier,
      primary: dialled.welcome.clusterId,
      setId: context.identity.setId,
      cause: 'damage',
      keyring: (tx) => keyringOf(context.barrier, tx),
      stranded: (set) => context.stranded.add(set, undefined),
    });
  }

  get primary(): EntrySource {
    return this.#connection.sync;
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  async run(): Promise<void> {
    const { tracker, link, forwarding } = this.#context;
    const { welcome } = this.#dialled;
    try {
      tracker.connected({
        primaryClusterId: welcome.clusterId,
        primaryClusterName: welcome.clusterName,
        primaryAbilities: welcome.abilities,
        primaryApiLevel: welcome.apiLevel,
      });
      this.#noteContact(welcome.head);
      // If that cannot be stored, a former primary keeps passing health checks after a switchover for the maximum time.
      void forwarding.linked().catch(() => undefined);
      this.#connection.start();
      await link.update(welcome, welcome);
      await catchUp(
        { ...this.#context, quarantine: this.#quarantine, adoptKeys: this.#adoptKeys },
        this.#dialled,
        this.#connection,
        this.#scope.signal,
      );
      await this.#stream();
    } finally {
      await this.#connection.close();
      await this.#scope.end();
      await this.#context.keyring.reloadStored();
    }
  }

  pingFacts(): PingFacts {
    const { env, identity, tracker, deps, stranded, copy, witness } = this.#context;
    const { clockSkewMs, roundTripMs, fresh } = tracker.snapshot();
    const syncing = this.#ledger.repairing();
    return {
      head: syncing ? NO_HEAD : this.#ledger.head(),
      syncing,
      clockSkewMs,
      roundTripMs,
      canaryAgeMs: fresh === undefined ? 0 : Math.max(0, Math.round(env.clock.now() - fresh.primaryTime)),
      strandedRecords: stranded.records(),
      apiAddress: identity.apiAddress,
      clusterAddresses: identity.clusterAddresses,
      seal: sealReportOf(deps.seal),
      nodesLack: deps.versionGate?.().nodesLack() ?? [],
      unverified: copy.progress() !== undefined,
      verifyRequest: this.#quarantine.verifyRequest,
      failover: witness.report(),
      plugins: deps.siteBinaries?.(),
    };
  }

  onBytes(bytesReceived: number): void {
    this.#context.tracker.received(bytesReceived);
  }

  async onRecords(frame: Records): Promise<number> {
    const { records, head } = frame;
    const { env, tracker, keyring } = this.#context;
    const started = env.clock.monotonic();
    const { inbox } = this.#ledger;
    await (inbox && this.#appliesLater(frame) ? inbox.receive(records, head) : this.#ledger.apply(records));
    inbox?.throwDivergence();
    const index = durableIndex(this.#ledger);
    assert(index >= (records.at(-1)?.index ?? 0), 'a WAL entry is durable before it is acknowledged');
    tracker.streamed(index);
    if (head !== undefined) this.#reached(head);
    env.metrics.sample('vault.replication.rpc.client.stream_wals', env.clock.monotonic() - started);
    if (keyring.isStale) await keyring.reload();
    return index - this.#ledger.head().index;
  }

  /** Applies a root key rotation. It never waits in the inbox, which is applied without the keys after a crash. */
  async onRotation({ records, head }: Rotation): Promise<void> {
    const { tracker, keyring } = this.#context;
    await this.#ledger.inbox?.drain();
    this.#ledger.inbox?.throwDivergence();
    const writes = records.flatMap(({ bytes }) => decodeRecord(bytes).ops);
    await this.#adoptKeys(writes, (own) => this.#ledger.apply(records, own));
    if (keyring.isStale) await keyring.reload();
    tracker.streamed(this.#ledger.head().index);
    if (head !== undefined) this.#reached(head);
  }

  /** Handles a heartbeat reply, and resolves with whether this secondary grants the write lease. */
  async onPong(pong: Pong, roundTripMs: number): Promise<GrantResult> {
    const { env, tracker, deps, succeeded, link, grantor, witness } = this.#context;
    this.#connection.limitSilence(this.#context.redial.silenceMsMax(pong.failover?.settings));
    tracker.measured(roundTripMs, pong);
    this.#announced.add(pong.head.index, {
      primaryTime: pong.time,
      monotonic: env.clock.monotonic() - roundTripMs,
    });
    this.#durability = pong.durability && { ...pong.durability, asOf: pong.time };
    this.#noteContact(pong.head);
    this.#ledger.inbox?.throwDivergence();
    this.#checkRoot(pong.head);
    tracker.sealReported(pong.seal);
    this.#settleQuarantine(pong);
    if (pong.keyProof !== undefined) deps.keyProofs?.note(pong.keyProof);
    if (pong.successor !== undefined) succeeded(pong.successor);
    await link.update(this.#dialled.welcome, pong);
    if (this.#primaryDemoted) return false;
    const granted = await witness.onPong(pong.failover);
    if (!granted) return false;
    await grantor.grant(pong.leaseMs);
    return (pong.leaseMs !== undefined || pong.failover?.isAsking === true) && granted;
  }

  /** Stores that the primary was demoted, and that `head` is its last WAL entry. */
  async onSealed(head: Head): Promise<void> {
    const { log, saveContact, grantor, witness } = this.#context;
    await this.#ledger.inbox?.drain();
    this.#checkRoot(head);
    this.#primaryDemoted = true;
    const disarming = witness.disarm('the primary was demoted');
    if (disarming !== undefined) await disarming;
    this.#noteContact(head);
    await saveContact();
    await grantor.release();
    log.write('info', 'the primary was demoted; this secondary has all its writes', { index: head.index });
  }

  /** The connection's reader applies the WAL entries. This only waits for its end. */
  async #stream(): Promise<void> {
    const { log, tracker, saveContact } = this.#context;
    this.#onSameLog = true;
    const { index } = this.#ledger.head();
    tracker.streaming(index);
    log.write('info', 'streaming WAL from the primary', { primary: this.#dialled.address, index });
    await saveContact();
    await this.#quarantine.synced();
    await this.#ledger.dropDifferences();
    await this.#connection.ended;
  }

  #settleQuarantine({ verified }: Pong): void {
    if (verified === undefined) return;
    this.#scope.run(
      (signal) => this.#quarantine.verified(verified, signal),
      (error) =>
        this.#context.log.write('warn', 'could not drop a quarantined set', { error: String(error) }),
    );
  }

  /** Whether `records` are part of a backlog, which is acknowledged before it is applied. */
  #appliesLater({ records, head }: Records): boolean {
    const { welcome } = this.#dialled;
    const wasMissed = records.some(({ index }) => index <= welcome.head.index);
    return wasMissed || head === undefined || head.index - this.#ledger.head().index > DIRECT_RECORDS_MAX;
  }

  /** Handles a `head` that came with WAL entries. Heartbeats may have overtaken those, and announced later heads. */
  #reached(head: Head): void {
    this.#checkRoot(head);
    const announced = this.#context.tracker.snapshot().contact?.head;
    this.#noteContact(announced !== undefined && announced.index > head.index ? announced : head);
  }

  /** At the same index both clusters must have the same Merkle root (R5). */
  #checkRoot(theirs: Head): void {
    const mine = this.#ledger.head();
    if (!this.#onSameLog || mine.index !== theirs.index) return;
    if (mine.root !== theirs.root || mine.hash !== theirs.hash) {
      throw new Divergence(`state at index ${theirs.index} differs from the primary's`);
    }
  }

  /** Records the head that the primary announced, and the last times at which this cluster matched it and lacked nothing. */
  #noteContact(head: Head): void {
    const { env, tracker } = this.#context;
    const now = env.clock.now();
    const previous = tracker.snapshot().contact;
    const mine = this.#ledger.head();
    const matches = !this.#ledger.repairing() && mine.hash === head.hash && mine.root === head.root;
    // Until the primary has accepted our position, our index may belong to a diverged history.
    const fresh =
      this.#onSameLog || matches ? this.#announced.takeReached(durableIndex(this.#ledger)) : undefined;
    const contact = {
      time: now,
      head,
      // A pong may arrive after the `sealed` frame, and must not undo it.
      sealed: this.#primaryDemoted,
      complete: fresh ? Math.floor(now - (env.clock.monotonic() - fresh.monotonic)) : previous?.complete,
      address: this.#dialled.address,
      equal: matches ? { time: now, index: head.index } : previous?.equal,
      software: this.#software,
      durability: this.#primaryDemoted ? undefined : this.#durability,
    };
    tracker.recordContact(contact, fresh);
  }
}
