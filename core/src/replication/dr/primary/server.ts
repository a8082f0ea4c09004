/**
 * A DR primary's listener on the cluster port, which ends with the role. Each connection gets a handshake and then a `WalSender`.
 * The server also renews the secondaries' certificates after a root key rotation, and looks for a successor: a cluster that was
 * promoted in this one's place.
 */

import type { Signal } from '../../../base/env.ts';
import { PROCESS_PAUSE_MS } from '../../../base/limits.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { serverMaterial } from '../../link/enroll/certificates.ts';
import { ClusterPort, type IncomingPeer, sendLast } from '../../skeleton/cluster-port.ts';
import { isStrict } from '../../skeleton/own-seal.ts';
import { CredentialIssuer } from '../../skeleton/renewal/issuer.ts';
import { serveRootKeyRequest } from '../../skeleton/root-key/exchange.ts';
import { Session } from '../../skeleton/session.ts';
import { SessionTable } from '../../skeleton/session-table.ts';
import { FileServer } from '../../sync/file-server.ts';
import { seekSuccessor } from '../fencing/seek-successor.ts';
import { type KnownSecondary, listSecondaries, REGISTRY } from '../known-secondaries.ts';
import { ALPN_DR, BULK_KINDS, DR_CODEC, type Frame } from '../protocol/frames.ts';
import type { Hello } from '../protocol/handshake.ts';
import { SIBLING_ADDRESSES_MAX } from '../protocol/heartbeat.ts';
import { sealReportOf } from '../protocol/seal-report.ts';
import { readRole } from '../role-store.ts';
import type { Peer } from '../rows.ts';
import { type Admitted, encryptedRootKey, mayFollowRootKey, secondaryByPin } from './enrolment.ts';
import { Handshake } from './handshake.ts';
import type { PrimaryParts } from './parts.ts';
import type { SessionView } from './session-view.ts';
import { WalSender } from './wal-sender.ts';

/** How many addresses of each secondary the other secondaries (its siblings) are told: a load balancer, and the node behind it. */
const ADDRESSES_PER_SIBLING = 2;

export class DrServer {
  readonly sessions: SessionTable<WalSender, SessionView>;
  readonly port: ClusterPort<Frame>;
  readonly #parts: PrimaryParts;
  readonly #issuer: CredentialIssuer<KnownSecondary>;
  readonly #scope: Scope = createScope();
  readonly #files: FileServer;

  constructor(parts: PrimaryParts) {
    const { deps, fencer, store } = parts;
    this.#parts = parts;
    this.sessions = new SessionTable(deps.env, 'a secondary');
    this.#files = new FileServer(deps.env, deps.barrier.ledger, this.#scope);
    this.#issuer = new CredentialIssuer(deps, parts.row(), {
      registry: REGISTRY,
      async stored(tx) {
        const row = await readRole(tx);
        return row.mode === 'primary' && !fencer.isFenced() ? row : undefined;
      },
      store: (tx, certificates) =>
        store.amendIn(tx, 'primary', ({ formerSecondaries, ...row }) => ({
          ...row,
          ...certificates,
          ...(formerSecondaries && {
            formerSecondaries: formerSecondaries.map((one) => ({ ...one, isRetired: true })),
          }),
        })),
      confirmed: (id, instanceId) => this.sessions.keepOnly(id, instanceId),
    });
    this.port = new ClusterPort(deps, this.#scope, {
      alpn: ALPN_DR,
      codec: DR_CODEC,
      certificates: () => this.#issuer.certificates,
      alternate: parts.formerPeers.successorIdentity(),
      serve: (caller, signal) => this.#serve(caller, signal),
    });
  }

  start(): void {
    const { log } = this.#parts;
    void this.port.open();
    this.#issuer.start(this.#scope);
    this.#scope.run(
      (signal) => this.#seekSuccessor(signal),
      (error) => log.write('error', 'the search for a successor ended', { error: String(error) }),
    );
  }

  async stop(): Promise<void> {
    await this.#scope.end();
    await this.port.close();
  }

  /** Waits, bounded, until the secondaries have acknowledged `head`. Returns the IDs of those that have not. */
  async drain(head: Head): Promise<readonly string[]> {
    const known = await this.#knownSecondaries();
    const holds = (id: string) =>
      this.sessions.connected(id)?.drain(head) ?? (this.sessions.view(id)?.durable ?? 0) >= head.index;
    const acknowledged = await Promise.all(known.map(({ id }) => holds(id)));
    return known.filter((_, at) => acknowledged[at] !== true).map(({ id }) => id);
  }

  /** Tells the secondaries that hold `head` that it is this primary's last. Call it only once the demotion is durable. */
  async seal(head: Head): Promise<void> {
    await Promise.all(this.sessions.allConnected().map((sender) => sender.seal(head)));
  }

  #seekSuccessor(signal: Signal): Promise<void> {
    const { deps, row, self, fencer } = this.#parts;
    const { env, network } = deps;
    return seekSuccessor(
      {
        env,
        network,
        material: () => serverMaterial(this.#issuer.certificates),
        addresses: () => [...self.addresses().clusterAddresses, ...(row().successorsAt ?? [])],
        promotable: async () => (fencer.isFenced() ? [] : this.#promotable()),
        silentPeers: () => this.#silentPeers(),
        accept: (connection) => this.port.accept(connection),
      },
      signal,
    );
  }

  /** Only a secondary that has used its activation token has the data for a promotion. */
  async #promotable(): Promise<readonly string[]> {
    const secondaries = [...(await this.#knownSecondaries()), ...(this.#parts.row().formerSecondaries ?? [])];
    return secondaries.flatMap(({ usedBy }) => usedBy ?? []);
  }

  #silentPeers(): readonly Peer[] {
    const { deps, observer } = this.#parts;
    const since = deps.env.clock.monotonic() - PROCESS_PAUSE_MS;
    const heard = this.sessions.views().filter((one) => one.connected && one.lastHeardMonotonic > since);
    return observer.peers().filter((peer) => !heard.some(({ clusterId }) => clusterId === peer.clusterId));
  }

  async #serve(caller: IncomingPeer<Frame>, signal: Signal): Promise<void> {
    const { env, barrier } = this.#parts.deps;
    const { channel, first, pin } = caller;
    if (first?.kind === 'renewal') return sendLast(channel, await this.#issuer.answer(first, pin, signal));
    const isConnectedElsewhere = (hello: Hello) => this.sessions.elsewhere(hello) !== undefined;
    const admitted = await new Handshake(this.#parts, { ...caller, isConnectedElsewhere }).run(signal);
    if (admitted === undefined) return;
    const { id } = admitted.secondary;
    const sender = this.#senderOf(new Session(env, channel, BULK_KINDS, 'secondary', signal), admitted);
    await this.sessions.serve(sender, async () => (await secondaryByPin(barrier, pin))?.id === id);
    this.#parts.guard.wake();
  }

  #senderOf(session: Session<Frame>, admitted: Admitted): WalSender {
    const { deps, guard, keys, self, fencer, witness, observer } = this.#parts;
    const { env, barrier, keyProofs } = deps;
    const { id } = admitted.secondary;
    return new WalSender({
      env,
      ledger: barrier.ledger,
      session,
      hello: admitted.hello,
      files: this.#files.connect(id),
      ask: (to) => witness.pongRequest(to),
      mode: () => guard.mode(id),
      // A grant of the write lease outlives its connection.
      leaseAsked: this.sessions.view(id)?.leaseAsked,
      keyProofs,
      sealReport: () => sealReportOf(deps.seal),
      reportsDigest: observer.reportsDigest,
      isStrict: () => isStrict(deps.seal),
      connected: observer.secondaryConnected,
      confirmed() {
        guard.wake();
        keys.wake();
      },
      self: () => self.addresses(),
      successorsAt: () => this.#siblingAddresses(id),
      successor: () => fencer.successor(),
      encryptedRootKey: (publicKey) => encryptedRootKey(deps, admitted, publicKey),
      answerRootKey: (request) =>
        serveRootKeyRequest(env.crypto, barrier, request, (key) => mayFollowRootKey(deps, admitted, key)),
    });
  }

  /** Where the secondaries other than `id` will listen if they are promoted. */
  #siblingAddresses(id: string): readonly string[] {
    const siblings = this.sessions.views().filter((view) => view.id !== id);
    const advertised = siblings.flatMap((view) => view.clusterAddresses.slice(0, ADDRESSES_PER_SIBLING));
    const valid = advertised.map(dialAddress).filter((address) => address !== undefined);
    return [...new Set(valid)].sort().slice(0, SIBLING_ADDRESSES_MAX);
  }

  #knownSecondaries(): Promise<readonly KnownSecondary[]> {
    return this.#parts.deps.barrier.read(listSecondaries);
  }
}
