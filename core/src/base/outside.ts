/** What stands beyond this cluster: issuers of tokens, reviewers of tokens, and the like. */
import type { Bytes } from './bytes.ts';
import type { Databases } from './databases.ts';
import type { Signal } from './env.ts';

export type HttpQuestion = {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** `https://` or `http://`. */
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** A body that is no text, in place of `body`. */
  readonly bytes?: Bytes;
  /** PEM of the authorities that the server's certificate may come from; the system's when absent. */
  readonly caPem?: string;
  /** Longest answer that is taken, bytes; HTTP_REPLY_BYTES_MAX when absent. */
  readonly replyBytesMax?: number;
};

export type HttpReply = {
  readonly status: number;
  /** In lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
};

/** What Kubernetes lays into the pod that this server runs in: nothing outside of one. */
export type PodFiles = {
  /** The authorities of the API server. */
  readonly caPem: string | undefined;
  /** Of the server's own service account. Secret, and replaced every hour or so. */
  readonly token: string | undefined;
};

export interface Outside {
  /** Absent where this vault may touch no database, as in a copy for a drill. */
  readonly databases?: Databases;
  podFiles(): Promise<PodFiles>;
  /**
   * Asks a server. Redirects of a GET are followed. Throws Error with a reason that may be shown, without headers and
   * bodies, when there is no answer, when it is too long, or when the signal is aborted.
   */
  http(question: HttpQuestion, signal: Signal): Promise<HttpReply>;
}

/** No key set, discovery document or token review comes near it. */
export const HTTP_REPLY_BYTES_MAX = 1024 * 1024;
