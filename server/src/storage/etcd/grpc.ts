/**
 * Unary gRPC calls to one etcd member, over HTTP/2 on a stream that the caller opens. A failure of the kind 'lost' means that the
 * request may have taken effect.
 */
import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from 'node:http2';
import type { Duplex } from 'node:stream';
import { decode, type Schema } from '@holdfast/api/protobuf';
import { encode } from '../../libraries/protobuf.ts';
import { METHODS, type Method, type Request, type Response } from './api.ts';
import { EtcdProblem, statusProblem } from './problem.ts';

/** Before each message: one byte for compression, four for its length. */
const PREFIX_BYTES = 5;
const MIB = 1024 * 1024;
/** HTTP/2's default of 64 KiB would cost a round trip for each 64 KiB of a response. */
const WINDOW_BYTES = 16 * MIB;
/** Node.js refuses new streams on a session that buffers more, in MB. Callers bound what they send. */
const SESSION_MEGABYTES_MAX = 1024;

export type Metadata = { readonly token?: string; readonly hasleader?: 'true' };

/** A request in flight. */
export type Sent<T> = {
  /** Rejects with EtcdProblem. */
  readonly response: Promise<T>;
  /** Frees the stream. The request may still take effect. */
  cancel(): void;
};

/** One connection to one member. */
export interface Channel {
  readonly isOpen: boolean;
  send<M extends Method>(method: M, request: Request<M>, metadata: Metadata): Sent<Response<M>>;
  /** Closes the connection. Calls in progress fail as 'lost'. */
  close(): void;
}

/** Opens a channel. Resolves when the member's HTTP/2 settings arrive, so no request has been sent if it fails. */
export function openChannel(stream: Duplex, signal: AbortSignal): Promise<Channel> {
  return new Promise((resolve, reject) => {
    const session = connect('http://etcd', {
      createConnection: () => stream,
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
      maxSessionMemory: SESSION_MEGABYTES_MAX,
    });
    const channel = new GrpcChannel(session, stream);
    const abort = () => channel.close();
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    // A later error reaches the calls in progress through their streams.
    session.on('error', reject);
    session.once('close', () => reject(new Error('the connection was closed')));
    session.once('remoteSettings', () => {
      signal.removeEventListener('abort', abort);
      if (session.destroyed) return;
      session.setLocalWindowSize(WINDOW_BYTES);
      resolve(channel);
    });
  });
}

class GrpcChannel implements Channel {
  readonly #session: ClientHttp2Session;
  readonly #stream: Duplex;

  constructor(session: ClientHttp2Session, stream: Duplex) {
    this.#session = session;
    this.#stream = stream;
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  send<M extends Method>(method: M, request: Request<M>, metadata: Metadata): Sent<Response<M>> {
    const described = METHODS[method];
    const body = encode<Schema>(described.request, request as never, PREFIX_BYTES);
    body.writeUInt8(0, 0);
    body.writeUInt32BE(body.length - PREFIX_BYTES, 1);
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${described.path}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...metadata,
    });
    const response = new Promise<Response<M>>((resolve, reject) => {
      const chunks: Buffer[] = [];
      // An error comes in the headers if there is no body, and otherwise in the trailers.
      let status: IncomingHttpHeaders = {};
      let failure = 'the connection was closed';
      const note = (headers: IncomingHttpHeaders) => {
        status = headers;
      };
      stream.on('response', note).on('trailers', note);
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('error', (error: Error) => {
        failure = error.message;
      });
      stream.on('close', () => {
        if (status['grpc-status'] !== '0') return reject(problemOf(status, failure));
        try {
          resolve(decode(described.response, messageOf(chunks)) as Response<M>);
        } catch (error) {
          reject(new EtcdProblem('lost', (error as Error).message));
        }
      });
    });
    stream.end(body);
    return { response, cancel: () => stream.close(constants.NGHTTP2_CANCEL) };
  }

  close(): void {
    this.#session.destroy();
    this.#stream.destroy();
  }
}

/**
 * Extracts the gRPC message. Even a single chunk is copied: it is a view of a whole socket read, which cached values would keep
 * alive.
 */
function messageOf(chunks: readonly Buffer[]): Buffer {
  const body = Buffer.concat(chunks);
  if (body.length < PREFIX_BYTES || body[0] !== 0 || body.readUInt32BE(1) !== body.length - PREFIX_BYTES) {
    throw new RangeError('incomplete gRPC response');
  }
  return body.subarray(PREFIX_BYTES);
}

function problemOf(headers: IncomingHttpHeaders, failure: string): EtcdProblem {
  const code = headers['grpc-status'];
  if (code !== undefined) {
    const escaped = String(headers['grpc-message'] ?? `gRPC status ${code}`);
    const message = escaped.replace(/%([0-7][0-9A-F])/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
    return statusProblem(Number(code), message);
  }
  const status = Number(headers[':status'] ?? 200);
  return new EtcdProblem(
    'lost',
    status === 200 ? failure : `HTTP status ${status} instead of a gRPC response`,
  );
}
