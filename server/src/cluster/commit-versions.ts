/**
 * Lets a standby node fetch the active node's commit version, which identifies its latest write. Over the cluster port, the
 * standby node sends an empty frame, and the active node answers with its version (docs/formats/forwarding.md).
 *
 * Invariant: a connection carries one query at a time, and is closed when its response is no longer awaited. So a late response
 * is never mistaken for that of a later query.
 */
import { EMPTY, text, utf8 } from '@holdfast/core/base/bytes';
import type { Log, Signal } from '@holdfast/core/base/env';
import { CONNECT_MS_MAX } from '@holdfast/core/base/limits';
import { Fault } from '@holdfast/core/base/refusal';
import { createScope } from '@holdfast/core/base/scope';
import type { ActiveNode } from '@holdfast/core/cluster/election/commit-version';
import type { Connection } from '@holdfast/core/replication/link/network';
import type { RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { sameMaterial } from './credentials.ts';
import { FrameSocket } from './frame-socket.ts';
import type { Service } from './port.ts';
import { dial } from './tls-network.ts';

const SERVER_NAME = 'version.node.holdfast.internal';
const ALPN = 'holdfast_version_v1';

type Source = () => Pick<RequestHandler, 'forwardedBy' | 'commitVersion'> | undefined;

/**
 * Returns the service that the active node runs on its cluster port, which responds with its commit version. `source` returns the
 * node's request handler, whose `forwardedBy` gives the TLS certificates only while the node is active.
 */
export function commitVersions(source: Source): Service {
  return {
    name: SERVER_NAME,
    alpn: ALPN,
    material: () => source()?.forwardedBy?.(),
    accept(socket, certificate) {
      const from = `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
      const connection = new FrameSocket(socket, from, certificate, EMPTY.length);
      const close = () => connection.close();
      serveCommitVersions(connection, source).then(close, close);
    },
  };
}

async function serveCommitVersions(connection: Connection, source: Source): Promise<void> {
  while ((await connection.receive()) !== undefined)
    await connection.send(utf8(source()?.commitVersion?.() ?? ''));
}

type State =
  | { readonly kind: 'disconnected' | 'connecting' | 'asking' }
  | { readonly kind: 'idle'; readonly active: ActiveNode; readonly connection: Connection };

/** The standby node's side. It keeps one connection to the active node. */
export class VersionClient {
  readonly #log: Log;
  readonly #scope = createScope();
  #state: State = { kind: 'disconnected' };

  constructor(log: Log) {
    this.#log = log;
  }

  /**
   * Fetches the active node's commit version, or undefined if it has none. Reads never wait for a handshake: without a connection
   * it rejects, and connects in the background.
   */
  readonly ask = async (active: ActiveNode, signal: Signal): Promise<string | undefined> => {
    const connection = this.#take(active);
    const close = () => connection.close();
    signal.addEventListener('abort', close, { once: true });
    try {
      await connection.send(EMPTY);
      const answer = await connection.receive();
      if (answer === undefined || signal.aborted)
        throw new Fault('the connection to the active node has ended');
      this.#keep(active, connection);
      return answer.length === 0 ? undefined : text(answer);
    } catch (failure) {
      this.#disconnect(connection);
      throw failure;
    } finally {
      signal.removeEventListener('abort', close);
    }
  };

  async close(): Promise<void> {
    await this.#scope.end();
    if (this.#state.kind === 'idle') this.#disconnect(this.#state.connection);
  }

  #take(active: ActiveNode): Connection {
    const state = this.#state;
    if (state.kind === 'idle') {
      if (isSame(state.active, active)) {
        this.#state = { kind: 'asking' };
        return state.connection;
      }
      this.#disconnect(state.connection);
    }
    if (this.#state.kind === 'disconnected') this.#connect(active);
    throw new Fault('there is no idle connection to the active node');
  }

  #connect(active: ActiveNode): void {
    const { clusterAddress, material } = active;
    const options = { material, alpn: ALPN, timeoutMs: CONNECT_MS_MAX };
    this.#state = { kind: 'connecting' };
    this.#scope.run(
      async (signal) => {
        const { hostname, port } = new URL(clusterAddress);
        this.#keep(active, await dial(`${hostname}:${port || 443}`, SERVER_NAME, options, signal));
      },
      (failure) => {
        this.#state = { kind: 'disconnected' };
        this.#log.write('debug', 'could not connect to the active node for version checks', {
          reason: String(failure),
        });
      },
    );
  }

  #keep(active: ActiveNode, connection: Connection): void {
    if (this.#scope.signal.aborted) this.#disconnect(connection);
    else this.#state = { kind: 'idle', active, connection };
  }

  #disconnect(connection: Connection): void {
    connection.close();
    this.#state = { kind: 'disconnected' };
  }
}

function isSame(a: ActiveNode, b: ActiveNode): boolean {
  return a.clusterAddress === b.clusterAddress && sameMaterial(a.material, b.material);
}
