/** gRPC calls to one plugin. They use the library's channel directly: its `Client` adds a stack trace and interceptors to each. */
import { Channel, credentials, Metadata, type StatusObject, status } from '@grpc/grpc-js';
import type { Decoded, Schema } from '@holdfast/api/protobuf';
import type { Signal } from '@holdfast/core/base/env';
import { PluginFailure } from '@holdfast/core/base/plugins';
import { createCohorts } from '../http/cohort.ts';
import { type Encodable, encode } from '../libraries/protobuf.ts';
import { type MutualTls, TLS_NAME } from './identity.ts';
import { invalidReply, type Method, REPLY_BYTES_MAX, readMessage } from './wire/values.ts';

/** HTTP/2's default of 64 KiB would cost a round trip for each 64 KiB. */
const WINDOW_BYTES = 1024 * 1024;
const EXITED = 'the plugin has exited';

export type Caller = <Q extends Schema, A extends Schema>(
  method: Method<Q, A>,
  request: NoInfer<Encodable<Q>>,
  signal: Signal,
) => Promise<Decoded<A>>;

export type Sender<Q extends Schema> = { send(message: Encodable<Q>): void; finish(): void };

type Call = ReturnType<Channel['createCall']>;

export class Connection {
  readonly #channel: Channel;
  readonly #alive: Signal;
  readonly #calls = new Set<Call>();
  readonly #joinCohort = createCohorts();

  constructor(socket: string, { peer, key, certificate }: MutualTls, alive: Signal) {
    if (alive.aborted) throw new PluginFailure('unreached', EXITED);
    this.#alive = alive;
    const trust = credentials.createSsl(peer, key, certificate, { rejectUnauthorized: true });
    this.#channel = new Channel(`unix:${socket}`, trust, {
      'grpc.ssl_target_name_override': TLS_NAME,
      'grpc.default_authority': TLS_NAME,
      'grpc.enable_channelz': 0,
      'grpc.enable_http_proxy': 0,
      'grpc.enable_retries': 0,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_receive_message_length': REPLY_BYTES_MAX,
      'grpc-node.flow_control_window': WINDOW_BYTES,
    });
    alive.addEventListener('abort', () => {
      for (const call of this.#calls) call.cancelWithStatus(status.CANCELLED, EXITED);
      this.#channel.close();
    });
  }

  /**
   * Returns a function for unary calls to one instance in a multiplexed plugin. A plugin that does not multiplex ignores
   * `instance`.
   */
  caller(instance?: string): Caller {
    const metadata = new Metadata();
    if (instance !== undefined) metadata.set('multiplex_id', instance);
    return async (method, request, signal) => {
      const reply = await this.#unary(method, metadata, encode(method.request, request), signal);
      // Each reply is a separate event. Wait for the other replies of this event loop iteration, so that their requests continue
      // as a batch, which is faster.
      await this.#joinCohort();
      try {
        return readMessage(method.reply, reply);
      } catch (error) {
        throw invalidReply(error);
      }
    };
  }

  /**
   * Opens a bidirectional stream that lasts as long as the plugin. `receive` handles a message, and returns how long to wait
   * before reading the next, ms. `lost` is called if a message cannot be handled or the stream ends, unless the method is
   * optional and the plugin lacks it.
   */
  stream<Q extends Schema, A extends Schema>(
    method: Method<Q, A>,
    lost: () => void,
    receive: (message: Decoded<A>) => number,
  ): Sender<Q> {
    const call = this.#open(method.path);
    call.start(new Metadata(), {
      onReceiveMetadata: () => undefined,
      onReceiveMessage(bytes: Buffer) {
        try {
          const waitMs = receive(readMessage(method.reply, bytes));
          if (waitMs === 0) call.startRead();
          else setTimeout(() => call.startRead(), waitMs).unref();
        } catch {
          lost();
        }
      },
      onReceiveStatus: (result) => {
        this.#calls.delete(call);
        if (!isAbsent(method, result)) lost();
      },
    });
    call.startRead();
    // The library takes one message at a time.
    let sent: Promise<unknown> = Promise.resolve();
    return {
      send(message) {
        const bytes = encode(method.request, message);
        sent = sent.then(() => new Promise((callback) => call.sendMessageWithContext({ callback }, bytes)));
      },
      finish: () => void sent.then(() => call.halfClose()),
    };
  }

  /**
   * Makes a unary call. Node keeps a closed stream until a full garbage collection, so the listener drops its reference to the
   * promise, which would retain the whole request.
   */
  #unary(method: Method, metadata: Metadata, request: Buffer, signal: Signal): Promise<Buffer> {
    if (signal.aborted) throw signal.reason;
    const call = this.#open(method.path);
    const cancel = () => call.cancelWithStatus(status.CANCELLED, 'too many responses');
    signal.addEventListener('abort', cancel);
    let waiting: PromiseWithResolvers<Buffer> | undefined = Promise.withResolvers();
    const { promise } = waiting;
    let reply: Buffer | undefined;
    call.start(metadata, {
      onReceiveMetadata: () => undefined,
      onReceiveMessage(bytes: Buffer) {
        if (reply !== undefined) return cancel();
        reply = bytes;
        call.startRead();
      },
      onReceiveStatus: (result) => {
        this.#calls.delete(call);
        signal.removeEventListener('abort', cancel);
        if (result.code === status.OK && reply !== undefined) waiting?.resolve(reply);
        else if (isAbsent(method, result)) waiting?.resolve(Buffer.alloc(0));
        else waiting?.reject(signal.aborted ? signal.reason : this.#failureOf(result));
        waiting = reply = undefined;
      },
    });
    call.startRead();
    call.sendMessageWithContext({}, request);
    call.halfClose();
    return promise;
  }

  #open(path: string): Call {
    if (this.#alive.aborted) throw new PluginFailure('unreached', EXITED);
    const call = this.#channel.createCall(path, Number.POSITIVE_INFINITY, null, null, null);
    this.#calls.add(call);
    return call;
  }

  /**
   * Converts a failed status. An error from the plugin is `refused`. After a failure of the library, which has the same codes but
   * no headers, the outcome is `unknown`.
   */
  #failureOf({ details, metadata }: StatusObject): PluginFailure {
    if (metadata.get('content-type').length > 0) return new PluginFailure('refused', details);
    return new PluginFailure(
      'unknown',
      this.#alive.aborted ? EXITED : `the call to the plugin failed: ${details}`,
    );
  }
}

function isAbsent({ isOptional }: Method, { code }: StatusObject): boolean {
  return isOptional === true && code === status.UNIMPLEMENTED;
}
