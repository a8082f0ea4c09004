/** The primary's side of the DR protocol: the listener, and a handshake and session for each connection. Ends with the role. */
import type { Log, Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { ConnectionLimits } from '../../link/connection-limits.ts';
import { peerPin } from '../../link/dial.ts';
import { loadCertificate } from '../../link/enroll/credentials.ts';
import type { Connection, Listener, TlsMaterial } from '../../link/network.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { type Follower, followerOf } from '../../sync/retention.ts';
import { seekSuccessor } from '../fencing/seek-successor.ts';
import { type KnownSecondary, listSecondaries } from '../known-secondaries.ts';
import { ALPN_DR, type Channel, channelOver } from '../protocol/frames.ts';
import type { PrimaryDeps } from './deps.ts';
import { type Admitted, encryptedRootKey, secondaryByPin } from './enrolment.ts';
import { Handshake } from './handshake.ts';
import { Session } from './session.ts';
import { SessionTable } from './session-table.ts';
import type { SessionView } from './session-view.ts';

const LISTEN_RETRY_MS = 2000;

export class PrimarySide {
  readonly #deps: PrimaryDeps;
  readonly #log: Log;
  readonly #startedMonotonic: number;
  readonly #scope: Scope = createScope();
  readonly #limits = new ConnectionLimits();
  readonly #sessions = new SessionTable();
  /** Every open connection, including those still in their handshake. */
  readonly #channels = new Set<Channel>();
  #listener: Listener | undefined;

  constructor(deps: PrimaryDeps) {
    this.#deps = deps;
    this.#log = deps.env.log.named('replication');
    this.#startedMonotonic = deps.env.clock.monotonic();
  }

  start(): void {
    const logged = (message: string) => (error: unknown) =>
      this.#log.write('error', message, { error: String(error) });
    this.#scope.signal.addEventListener('abort', () => this.#closeChannels(), { once: true });
    this.#scope.run(
      (signal) => this.#listen(signal),
      logged('the primary stopped listening on the cluster port'),
    );
    this.#scope.run((signal) => this.#seekSuccessor(signal), logged('the search for a successor ended'));
  }

  async stop(): Promise<void> {
    // The listener may be about to open, so its task ends first.
    await this.#scope.end();
    await this.#listener?.close();
  }

  /** A snapshot of each secondary's latest session since the start, connected or not. */
  sessions(): readonly SessionView[] {
    return this.#sessions.views();
  }

  /** What each known secondary still needs of the log. */
  async followers(): Promise<readonly Follower[]> {
    const known = await this.#knownSecondaries();
    const now = this.#deps.env.clock.monotonic();
    return known.map(({ id }) => followerOf(this.#sessions.view(id), this.#startedMonotonic, now));
  }

  /** Reads the stranded sets that a secondary keeps. Throws Fault when it cannot be asked. */
  strandedRows(id: string): StrandedRows {
    const session = this.#sessions.connected(id);
    if (session === undefined) throw new Fault('it is not connected');
    return session.strandedRows();
  }

  /** Undefined when that secondary is not connected. */
  healFrom(id: string): Promise<number> | undefined {
    return this.#sessions.connected(id)?.heal();
  }

  /** Closes every connection, including those in their handshake. The secondaries reconnect. */
  hangUp(): void {
    this.#closeChannels();
    this.#channels.clear();
  }

  /** Disconnects and forgets a secondary that was revoked. */
  cut(id: string): void {
    this.#sessions.remove(id);
  }

  /** Waits, bounded, until the secondaries have acknowledged `head`. Returns the IDs of those that have not. */
  async drain(head: Head): Promise<readonly string[]> {
    const known = await this.#knownSecondaries();
    const holds = (id: string) =>
      this.#sessions.connected(id)?.drain(head) ?? (this.#sessions.view(id)?.durable ?? 0) >= head.index;
    const acknowledged = await Promise.all(known.map(({ id }) => holds(id)));
    return known.filter((_, at) => acknowledged[at] !== true).map(({ id }) => id);
  }

  /** Tells the secondaries that hold `head` that it is this primary's last. Call it only once the demotion is durable. */
  async seal(head: Head): Promise<void> {
    await Promise.all(this.#sessions.allConnected().map((session) => session.seal(head)));
  }

  /** A port that is still in use must not keep the primary from serving clients, so this retries in the background. */
  async #listen(signal: Signal): Promise<void> {
    const { env, network, alternate } = this.#deps;
    while (!signal.aborted && this.#listener === undefined) {
      try {
        this.#listener = await network.listen({
          alpn: ALPN_DR,
          material: () => this.#material(),
          accept: (connection) => this.#accept(connection),
          alternate,
        });
      } catch (error) {
        this.#log.write('error', 'could not open the cluster port; trying again', { error: String(error) });
        await env.timers.sleep(LISTEN_RETRY_MS, signal);
      }
    }
  }

  #seekSuccessor(signal: Signal): Promise<void> {
    const { env, network, row, self, fenced } = this.#deps;
    return seekSuccessor(
      {
        env,
        network,
        material: () => this.#material(),
        addresses: () => [...new Set([...self().clusterAddresses, ...(row.successorsAt ?? [])])],
        open: async () => !fenced() && (await this.#couldBeReplaced()),
        accept: (connection) => this.#accept(connection),
      },
      signal,
    );
  }

  /** Only a cluster that has used its activation token holds data that can be promoted. */
  async #couldBeReplaced(): Promise<boolean> {
    const secondaries = [...(await this.#knownSecondaries()), ...(this.#deps.row.formerSecondaries ?? [])];
    return secondaries.some(({ usedBy }) => usedBy !== undefined);
  }

  #accept(connection: Connection): void {
    const pin = peerPin(this.#deps.env, connection);
    if (this.#scope.signal.aborted || !this.#limits.acquire(pin)) {
      connection.close();
      return;
    }
    this.#scope.run(
      (signal) => this.#serve(connection, pin, signal).finally(() => this.#limits.release(pin)),
      (error) =>
        this.#log.write('warn', 'a replication connection failed', {
          address: connection.remoteAddress,
          error: String(error),
        }),
    );
  }

  async #serve(connection: Connection, pin: string, signal: Signal): Promise<void> {
    const channel = channelOver(connection, this.#deps.env);
    this.#channels.add(channel);
    try {
      const isCurrent = () => this.#channels.has(channel);
      const admitted = await new Handshake(this.#deps, {
        channel,
        pin,
        sessions: this.#sessions,
        isCurrent,
      }).run(signal);
      if (admitted !== undefined) await this.#runSession(channel, admitted);
    } finally {
      this.#channels.delete(channel);
      channel.close();
    }
  }

  async #runSession(channel: Channel, admitted: Admitted): Promise<void> {
    const { id, pin } = admitted.secondary;
    const session = this.#newSession(channel, admitted);
    this.#sessions.add(session);
    try {
      this.#deps.connected();
      // It may have been revoked since its admission, when there was no session to close yet.
      if ((await secondaryByPin(this.#deps.barrier, pin))?.id !== id) session.close();
      this.#log.write('info', 'a secondary connected', {
        secondary: id,
        address: channel.connection.remoteAddress,
      });
      await session.run();
    } finally {
      this.#sessions.ended(session);
    }
  }

  #newSession(channel: Channel, admitted: Admitted): Session {
    const { env, barrier, guard, keys, keyProofs, sealReport, isStrict, self, successor } = this.#deps;
    const { id } = admitted.secondary;
    return new Session({
      env,
      ledger: barrier.ledger,
      channel,
      hello: admitted.hello,
      leaseMs: guard.settings.writeLease?.ttlMs,
      // A grant of the write lease outlives its connection.
      leaseAsked: this.#sessions.view(id)?.leaseAsked,
      keyProofs,
      sealReport,
      isStrict,
      confirmed() {
        guard.wake();
        keys.wake();
      },
      self,
      successorsAt: () => this.#sessions.siblingAddresses(id),
      successor,
      encryptedRootKey: (publicKey) => encryptedRootKey(this.#deps, admitted, publicKey),
    });
  }

  #closeChannels(): void {
    for (const channel of this.#channels) channel.close();
  }

  #knownSecondaries(): Promise<readonly KnownSecondary[]> {
    return this.#deps.barrier.read(listSecondaries);
  }

  #material(): TlsMaterial {
    const { server, authority } = this.#deps.row;
    return { identity: loadCertificate(server), authority: loadCertificate(authority).certificate };
  }
}
