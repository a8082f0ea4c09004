/**
 * Serves one protocol on the cluster port, for as long as a role runs.
 *
 * Invariants
 *   -    Connections are bounded in total and per certificate. One secondary, even a revoked one, cannot take the slots of the others.
 *   -    A port that cannot be bound does not keep the cluster from serving clients.
 *   -    No peer is served before a self-initialization has finished.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env, Log, Signal } from '../../base/env.ts';
import { CONNECT_MS_MAX, HEARTBEAT_MS, LINKS_MAX, LINKS_PER_CERTIFICATE_MAX } from '../../base/limits.ts';
import type { Scope } from '../../base/scope.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { isInitializing } from '../../storage/seal/self-init-marker.ts';
import { peerPin } from '../link/dial.ts';
import { type Certificates, serverMaterial } from '../link/enroll/certificates.ts';
import { FrameChannel } from '../link/frames/channel.ts';
import type { AnyFrame, FrameCodec } from '../link/frames/codec.ts';
import type { AlternateIdentity, Connection, Listener, ReplicationNetwork } from '../link/network.ts';

const LISTEN_RETRY_MS = 2000;

/** A peer that has connected to the cluster port. */
export type IncomingPeer<F extends AnyFrame> = {
  readonly channel: FrameChannel<F>;
  /** Undefined when it closed the connection without a frame. */
  readonly first: F | undefined;
  /** The public key fingerprint (pin) of its certificate. */
  readonly pin: string;
  /** False after `hangUp`. */
  readonly isCurrent: () => boolean;
};

export type ServerProtocol<F extends AnyFrame> = {
  readonly alpn: string;
  readonly codec: FrameCodec<F>;
  readonly certificates: () => Certificates;
  readonly alternate?: AlternateIdentity | undefined;
  /** Serves one connection, which is closed afterwards. */
  serve(caller: IncomingPeer<F>, signal: Signal): Promise<void>;
};

type Deps = { readonly env: Env; readonly network: ReplicationNetwork; readonly barrier: BarrierControl };

export class ClusterPort<F extends AnyFrame> {
  readonly #deps: Deps;
  readonly #protocol: ServerProtocol<F>;
  readonly #scope: Scope;
  readonly #log: Log;
  /** The pin of every connection that is being served. */
  readonly #served = new Map<Connection, string>();
  #hangUps = 0;
  #listener: Listener | undefined;
  #problem: string | undefined;

  /** Connections are tasks of `scope`. */
  constructor(deps: Deps, scope: Scope, protocol: ServerProtocol<F>) {
    this.#deps = deps;
    this.#protocol = protocol;
    this.#scope = scope;
    this.#log = deps.env.log.named('replication');
    scope.signal.addEventListener('abort', () => this.hangUp(), { once: true });
  }

  /** Why the port is not served. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Starts listening, and resolves after the first attempt. Further attempts run in the background. */
  open(): Promise<void> {
    return new Promise((tried, failed) =>
      this.#scope.run(async (signal) => {
        await this.#listen().then(tried);
        while (this.#listener === undefined) {
          await this.#deps.env.timers.sleep(LISTEN_RETRY_MS, signal);
          await this.#listen();
        }
      }, failed),
    );
  }

  /** Call it after the scope has ended, because the listener may be about to open until then. */
  async close(): Promise<void> {
    await this.#listener?.close();
  }

  /** Closes every connection, including those in their handshake. The secondaries reconnect. */
  hangUp(): void {
    this.#hangUps += 1;
    for (const connection of this.#served.keys()) connection.close();
  }

  accept(connection: Connection): void {
    const pin = peerPin(this.#deps.env, connection);
    const held = [...this.#served.values()].filter((other) => other === pin).length;
    const isClosed = this.#scope.signal.aborted || isInitializing(this.#deps.barrier.ledger);
    if (isClosed || this.#served.size >= LINKS_MAX || held >= LINKS_PER_CERTIFICATE_MAX) {
      connection.close();
      return;
    }
    this.#scope.run(
      (signal) => this.#serve(connection, pin, signal),
      (error) => {
        const fields = {
          protocol: this.#protocol.alpn,
          address: connection.remoteAddress,
          error: String(error),
        };
        this.#log.write(
          this.#scope.signal.aborted ? 'debug' : 'warn',
          'a replication connection failed',
          fields,
        );
      },
    );
  }

  async #listen(): Promise<void> {
    const { alpn, alternate, certificates } = this.#protocol;
    const material = () => (this.#scope.signal.aborted ? undefined : serverMaterial(certificates()));
    const accept = (connection: Connection) => this.accept(connection);
    try {
      this.#listener = await this.#deps.network.listen({ alpn, material, accept, alternate });
      this.#problem = undefined;
    } catch (error) {
      this.#problem = messageOf(error);
      const fields = { protocol: alpn, error: String(error) };
      this.#log.write('error', 'could not open the cluster port; trying again', fields);
    }
  }

  async #serve(connection: Connection, pin: string, signal: Signal): Promise<void> {
    const channel = new FrameChannel(connection, this.#protocol.codec, this.#deps.env);
    const hangUps = this.#hangUps;
    this.#served.set(connection, pin);
    try {
      const first = await channel.receiveWithin(CONNECT_MS_MAX);
      await this.#protocol.serve({ channel, first, pin, isCurrent: () => this.#hangUps === hangUps }, signal);
    } finally {
      this.#served.delete(connection);
      connection.close();
    }
  }
}

/** Sends the only frame of a connection, and gives the peer time to close: closing first could discard the frame. */
export async function sendLast<F extends AnyFrame>(
  channel: FrameChannel<F>,
  frame: NoInfer<F> | undefined,
): Promise<void> {
  if (frame === undefined) return;
  await channel.sendWithin(frame, CONNECT_MS_MAX);
  await channel.receiveWithin(HEARTBEAT_MS).catch(() => undefined);
}
