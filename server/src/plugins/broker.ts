/**
 * Serves the callbacks of one plugin: its gRPC calls to the server, such as storage reads. Each mount has its own socket, so no
 * callback names a mount.
 *
 * HTTP/2 limits the open streams, and callbacks beyond a rate are delayed. A callback is refused only if RUNNING_MAX are still
 * running for its mount.
 */
import { subscribe } from 'node:diagnostics_channel';
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { type handleUnaryCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { ENTRY_BYTES_CONFIGURED_MAX } from '@holdfast/core/base/limits';
import { PluginFailure } from '@holdfast/core/base/plugins';
import { listenAt } from '../process/socket-folder.ts';
import type { Callback, Callbacks } from './callbacks.ts';
import type { Sender } from './connection.ts';
import type { HostDeps } from './on-demand.ts';
import type { Started } from './start.ts';
import { BROKER } from './wire/process.ts';

/** Connections per mount. The SDK has one, and a second while it reconnects. */
const CONNECTIONS_MAX = 2;
const STREAMS_MAX = 64;
/** The most running callbacks per mount. It exceeds STREAMS_MAX because a cancelled callback frees its stream, but keeps running. */
const RUNNING_MAX = 4 * STREAMS_MAX;
/** Above the largest entry, so that storage refuses a value that is a little too large with its own message. */
const CALLBACK_BYTES_MAX = ENTRY_BYTES_CONFIGURED_MAX + 1024 * 1024;
/**
 * The rate limit: each callback uses up this much of the allowance, ms. So a plugin may make 2,000 callbacks a second, plus
 * CALLBACKS_PER_REQUEST for each request.
 */
const CALLBACK_MS = 0.5;
const CALLBACKS_PER_REQUEST = 16;
const BURST_MS = 1000;
/** The message of a status travels in a header. */
const DETAILS_MAX = 1024;

// Node keeps a closed stream until a full collection, and its listeners would keep the library's whole call.
// This is the only HTTP/2 server of the process. Node documents the type of the message.
subscribe('http2.server.stream.created', (message) => {
  (message as { stream: EventEmitter }).stream.on('close', dropListeners);
});

export class Broker {
  readonly #env: HostDeps['env'];
  readonly #plugin: Started;
  readonly #announcements: Sender<typeof BROKER.request>;
  #lastId = 0;
  /** The rate limiter's state: the monotonic time until which the allowance is used up. */
  #dueAt = Number.NEGATIVE_INFINITY;

  constructor(env: HostDeps['env'], plugin: Started) {
    this.#env = env;
    this.#plugin = plugin;
    // The stream only carries this server's announcements of sockets. No SDK sends any of its own.
    this.#announcements = plugin.connection.stream(BROKER, plugin.running.kill, () => BURST_MS);
  }

  /** Grants the plugin additional callbacks for one request that is sent to it. */
  noteRequest(): void {
    this.#dueAt -= CALLBACKS_PER_REQUEST * CALLBACK_MS;
  }

  /**
   * Opens a socket that serves one mount's callbacks, and returns the ID by which the plugin finds it. No callback begins after
   * `until` is aborted.
   */
  async serve(callbacks: Callbacks, until: Signal): Promise<number> {
    const { folder, tls } = this.#plugin;
    const id = ++this.#lastId;
    const address = join(folder, `host-${id}.sock`);
    const server = this.#serverOf(callbacks, until);
    const own = { private_key: tls.key, cert_chain: tls.certificate };
    const injector = server.createConnectionInjector(ServerCredentials.createSsl(tls.peer, [own], true));
    const sockets = new Set<Socket>();
    const listener = await listenAt(address, (socket) => {
      sockets.add(socket.on('error', () => undefined).once('close', () => sockets.delete(socket)));
      injector.injectConnection(socket);
    }).catch(({ code }: NodeJS.ErrnoException) => {
      server.forceShutdown();
      throw new PluginFailure(
        'unreached',
        `the socket for the plugin's callbacks cannot be opened (${code})`,
      );
    });
    // The plugin dials again after a failed accept.
    listener.on('error', () => undefined).maxConnections = CONNECTIONS_MAX;
    const close = () => {
      listener.close();
      server.forceShutdown();
      for (const socket of sockets) socket.destroy();
    };
    if (until.aborted) close();
    else {
      until.addEventListener('abort', close);
      this.#announcements.send({ id, network: 'unix', address });
    }
    return id;
  }

  #serverOf(callbacks: Callbacks, until: Signal): Server {
    const { clock, timers } = this.#env;
    const server = new Server({
      'grpc.enable_channelz': 0,
      'grpc.max_concurrent_streams': STREAMS_MAX,
      'grpc.max_receive_message_length': CALLBACK_BYTES_MAX,
    });
    let running = 0;
    const handlerOf =
      (callback: Callback): handleUnaryCall<Buffer, Buffer> =>
      async (call, answer) => {
        if (running >= RUNNING_MAX)
          return answer({ code: status.RESOURCE_EXHAUSTED, details: 'too many callbacks at once' });
        running += 1;
        try {
          const now = clock.monotonic();
          this.#dueAt = Math.max(this.#dueAt, now - BURST_MS) + CALLBACK_MS;
          if (this.#dueAt > now) await timers.sleep(this.#dueAt - now, until);
          // A write that the plugin has cancelled must not overtake its next one.
          if (!until.aborted && !call.cancelled) answer(null, await callback(call.request));
        } catch (error) {
          answer({ code: status.UNKNOWN, details: messageOf(error).slice(0, DETAILS_MAX).toWellFormed() });
        } finally {
          running -= 1;
        }
      };
    const same = (bytes: Buffer) => bytes;
    for (const [path, callback] of Object.entries(callbacks))
      server.register(path, handlerOf(callback), same, same, 'unary');
    return server;
  }
}

function dropListeners(this: EventEmitter): void {
  // While Node listens for removals, it removes the others one by one.
  this.removeAllListeners('removeListener').removeAllListeners();
}
