/**
 * The client's side of the sync frames: numbers each request and matches the responses. Several requests may be in
 * flight, and the primary responds in order. The connection's one reader passes every response to `deliver`.
 */

import { Requests } from '../link/requests.ts';
import type { FileRequest, FileResponse } from './file-frames.ts';
import type { SyncRequest, SyncResponse } from './frames.ts';

const RESPONSE_KIND = {
  'head-request': 'head-answer',
  'nodes-request': 'nodes-answer',
  'fetch-request': 'entries-answer',
  'range-request': 'entries-answer',
  'scan-request': 'entries-answer',
  'size-request': 'size-answer',
  'log-request': 'log-answer',
  'hash-request': 'hash-answer',
  'checkpoint-request': 'checkpoint-answer',
  'piece-request': 'piece-answer',
} as const;

type Request = SyncRequest | FileRequest;
type Response = SyncResponse | FileResponse;
type Kind = Request['kind'];
type ResponseTo<K extends Kind> = Extract<Response, { readonly kind: (typeof RESPONSE_KIND)[K] }>;
export type Unnumbered<K extends Kind> = Omit<Extract<Request, { kind: K }>, 'id'> & { readonly kind: K };

export interface SyncClient<Kinds extends Kind = SyncRequest['kind']> {
  /**
   * Sends a request and resolves with the response, or with its last part if there are several. `onPart` receives every part.
   * Rejects with Fault when the connection ends.
   */
  request<K extends Kinds>(
    request: Unnumbered<K>,
    onPart?: (part: ResponseTo<K>) => Promise<void>,
  ): Promise<ResponseTo<K>>;
}

/** The requests in flight on one connection. */
export class SyncRequests<R extends Request = SyncRequest> implements SyncClient<R['kind']> {
  readonly #send: (request: R) => Promise<void>;
  readonly #pending = new Requests<Response>();
  #nextId = 1;

  constructor(send: (request: R) => Promise<void>) {
    this.#send = send;
  }

  request<K extends R['kind']>(
    request: Unnumbered<K>,
    onPart?: (part: ResponseTo<K>) => Promise<void>,
  ): Promise<ResponseTo<K>> {
    const id = this.#nextId++;
    // The ID is the one field that `Unnumbered` omits.
    const send = () => this.#send({ ...request, id } as unknown as R);
    return this.#pending.request<(typeof RESPONSE_KIND)[K]>(
      { kind: RESPONSE_KIND[request.kind], id },
      send,
      onPart,
    );
  }

  deliver(response: Response): Promise<void> {
    return this.#pending.deliver(response);
  }

  close(reason: Error): void {
    this.#pending.close(reason);
  }
}
