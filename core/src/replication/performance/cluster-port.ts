/** Serves this protocol on the cluster port, for a primary or a former primary. */
import { messageOf } from '@holdfast/api/values';
import type { Log, Signal } from '../../base/env.ts';
import { CONNECT_MS_MAX, HEARTBEAT_MS, RECONNECT_REFUSED_MS } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import type { Scope } from '../../base/scope.ts';
import { ConnectionLimits } from '../link/connection-limits.ts';
import { peerPin } from '../link/dial.ts';
import { loadBytes, loadCertificate } from '../link/enroll/credentials.ts';
import { expectFrame, FrameChannel } from '../link/frames/channel.ts';
import { type Connection, type Listener, PERFORMANCE_ALPN } from '../link/network.ts';
import type { PerformanceDeps } from './deps.ts';
import { type Announce, type Channel, CODEC, type EpochReport, type Hello, type Refuse } from './frames.ts';
import type { Certificates } from './rows.ts';

/** `pin` is that of the peer's certificate. The connection is closed afterwards. */
export type ServePeer = (
  channel: Channel,
  first: Hello | Announce,
  pin: string,
  signal: Signal,
) => Promise<void>;

export class ClusterPort {
  readonly #deps: PerformanceDeps;
  readonly #certificates: Certificates;
  readonly #scope: Scope;
  readonly #serve: ServePeer;
  readonly #log: Log;
  readonly #limits = new ConnectionLimits();
  #listener: Listener | undefined;
  #problem: string | undefined;

  /** Connections are tasks of `scope`. */
  constructor(deps: PerformanceDeps, certificates: Certificates, scope: Scope, serve: ServePeer) {
    this.#deps = deps;
    this.#certificates = certificates;
    this.#scope = scope;
    this.#serve = serve;
    this.#log = deps.env.log.named('replication');
  }

  /** Why the port is not served. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** A port that cannot be bound does not stop the cluster from serving clients. */
  async open(): Promise<void> {
    const failed = (error: unknown) => {
      this.#problem = messageOf(error);
      this.#log.write('error', 'could not listen for performance secondaries; retrying', {
        error: this.#problem,
      });
    };
    await this.#listen().catch(failed);
    repeat(this.#scope, this.#deps.env.timers, RECONNECT_REFUSED_MS, { run: () => this.#listen(), failed });
  }

  /** After the end of the scope. */
  async close(): Promise<void> {
    await this.#listener?.close();
  }

  async #listen(): Promise<void> {
    const { authority, server } = this.#certificates;
    if (this.#listener !== undefined) return;
    const material = { identity: loadCertificate(server), authority: loadBytes(authority.certificate) };
    this.#listener = await this.#deps.network.listen({
      alpn: PERFORMANCE_ALPN,
      material: () => (this.#scope.signal.aborted ? undefined : material),
      accept: (connection) => this.#accept(connection),
    });
    this.#problem = undefined;
  }

  #accept(connection: Connection): void {
    const { env } = this.#deps;
    const pin = peerPin(env, connection);
    if (this.#scope.signal.aborted || !this.#limits.acquire(pin)) {
      connection.close();
      return;
    }
    const channel = new FrameChannel(connection, CODEC, env);
    const close = () => channel.close();
    this.#scope.run(
      async (signal) => {
        signal.addEventListener('abort', close, { once: true });
        try {
          const first = await channel.receiveWithin(CONNECT_MS_MAX);
          await this.#serve(
            channel,
            first?.kind === 'announce' ? first : expectFrame(first, 'hello'),
            pin,
            signal,
          );
        } finally {
          signal.removeEventListener('abort', close);
          this.#limits.release(pin);
          close();
        }
      },
      (error) => {
        if (this.#scope.signal.aborted) return;
        const fields = { address: connection.remoteAddress, error: messageOf(error) };
        this.#log.write('warn', 'the connection of a performance secondary ended', fields);
      },
    );
  }
}

/** Sends the only frame of a connection, and gives the peer time to close: closing first could discard the frame. */
export async function sendLast(channel: Channel, frame: Refuse | EpochReport): Promise<void> {
  await channel.sendWithin(frame, CONNECT_MS_MAX);
  await channel.receiveWithin(HEARTBEAT_MS).catch(() => undefined);
}
