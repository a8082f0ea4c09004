/** One connection to a directory, with one request at a time. After any error it stays closed. */
import type { Socket } from 'node:net';
import { DirectoryFailure, type Entry } from '@holdfast/core/base/directories';
import { UnbindRequest } from 'ldapts';
import { textOf } from '../databases/driver.ts';
import { messageLength, type Reply, type Request, type Result, readReply } from './messages.ts';

export type LdapResponse = Result & { readonly entries: readonly Entry[] };

/** The limit for all replies on one connection, which fits the names of 300,000 entries. */
const REPLY_BYTES_MAX = 32 * 1024 * 1024;

type Waiting = PromiseWithResolvers<LdapResponse> & { readonly entries: Entry[] };

export class Link {
  #socket: Socket;
  #unread: Buffer = Buffer.alloc(0);
  #receivedBytes = 0;
  #lastId = 0;
  #waiting: Waiting | undefined;
  #ending: string | undefined;

  constructor(socket: Socket) {
    this.#socket = this.#watched(socket);
  }

  /** Sends one request. Rejects as `lost` when the request may have arrived, and as `unreached` when it was not sent. */
  async send(request: Request, timeoutMs: number): Promise<LdapResponse> {
    if (this.#ending !== undefined || this.#waiting !== undefined)
      throw new DirectoryFailure('unreached', this.#ending ?? 'another request is in progress');
    request.messageId = ++this.#lastId;
    this.#socket.write(request.write());
    const waiting = { ...Promise.withResolvers<LdapResponse>(), entries: [] };
    this.#waiting = waiting;
    const timer = setTimeout(() => this.abort('the directory did not answer in time'), timeoutMs);
    return waiting.promise.finally(() => clearTimeout(timer));
  }

  /** Upgrades the socket for StartTLS. Bytes that arrived unencrypted after the last reply must not count as protected. */
  async wrap(secure: (socket: Socket) => Promise<Socket>): Promise<void> {
    if (this.#ending !== undefined || this.#unread.length > 0)
      throw new Error(this.#ending ?? 'the directory sent data before the TLS handshake');
    this.#socket = this.#watched(await secure(this.#socket.off('data', this.#receive)));
  }

  close(): void {
    if (this.#ending === undefined && this.#waiting === undefined)
      this.#socket.write(new UnbindRequest({ messageId: ++this.#lastId }).write());
    this.abort('the session has ended');
  }

  abort(reason: string): void {
    this.#ending ??= reason;
    this.#socket.destroy();
    this.#waiting?.reject(new DirectoryFailure('lost', reason));
    this.#waiting = undefined;
  }

  #watched(socket: Socket): Socket {
    return socket
      .on('data', this.#receive)
      .on('error', (error) => this.abort(textOf(error)))
      .on('close', () => this.abort('the directory closed the connection'));
  }

  readonly #receive = (chunk: Buffer): void => {
    this.#receivedBytes += chunk.length;
    this.#unread = this.#unread.length === 0 ? chunk : Buffer.concat([this.#unread, chunk]);
    try {
      if (this.#receivedBytes > REPLY_BYTES_MAX) throw new Error(`it exceeds ${REPLY_BYTES_MAX} bytes`);
      while (this.#ending === undefined) {
        const length = messageLength(this.#unread);
        if (length === undefined || length > this.#unread.length) return;
        const message = this.#unread.subarray(0, length);
        this.#unread = this.#unread.subarray(length);
        this.#take(readReply(message));
      }
    } catch (error) {
      this.abort(`the answer is not valid LDAP: ${textOf(error)}`);
    }
  };

  #take(reply: Reply): void {
    const waiting = this.#waiting;
    // The only message that a server sends unsolicited is its notice of disconnection.
    if (waiting === undefined || reply.id !== this.#lastId) this.abort('the directory ended the session');
    else if (reply.kind === 'entry') waiting.entries.push(reply.entry);
    else if (reply.kind === 'result') {
      this.#waiting = undefined;
      waiting.resolve({ ...reply, entries: waiting.entries });
    }
  }
}
