/**
 * The client's side of the sync frames: numbers each request and matches the responses. Several requests may be in
 * flight, and the primary responds in order. The connection's one reader passes every response to `deliver`.
 */
import { Fault } from '../../base/refusal.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { FileRequest, FileResponse } from './file-frames.ts';
import type { SyncRequest, SyncResponse } from './frames.ts';

const RESPONSE_KIND = {
  'head-request': 'head-answer',
  'nodes-request': 'nodes-answer',
  'fetch-request': 'entries-answer',
  'range-request': 'entries-answer',
  'scan-request': 'entries-answer',
  'log-request': 'log-answer',
  'hash-request': 'hash-answer',
  'checkpoint-request': 'checkpoint-answer',
  'piece-request': 'piece-answer',
} as const;

type Request = SyncRequest | FileRequest;
type Response = SyncResponse | FileResponse;
type Kind = Request['kind'];
type ResponseTo<K extends Kind> = Extract<Response, { readonly kind: (typeof RESPONSE_KIND)[K] }>;
type Unnumbered<K extends Kind> = Omit<Extract<Request, { kind: K }>, 'id'> & { readonly kind: K };

export interface SyncClient<Kinds extends Kind = SyncRequest['kind']> {
  /**
   * Resolves with the response, or with its last part when there are several: `onPart` gets the others. Rejects with
   * Fault when the connection ends.
   */
  ask<K extends Kinds>(
    request: Unnumbered<K>,
    onPart?: (part: ResponseTo<K>) => Promise<void>,
  ): Promise<ResponseTo<K>>;
}

type Pending = {
  readonly kind: Response['kind'];
  readonly onPart: ((part: never) => Promise<void>) | undefined;
  readonly resolve: (response: never) => void;
  readonly reject: (error: Error) => void;
};

/** The requests in flight on one connection. */
export class SyncRequests<R extends Request = SyncRequest> implements SyncClient<R['kind']> {
  readonly #send: (request: R) => Promise<void>;
  readonly #pending = new Map<number, Pending>();
  #nextId: number;
  #closedBy: Error | undefined;

  constructor(send: (request: R) => Promise<void>, firstId = 1) {
    this.#send = send;
    this.#nextId = firstId;
  }

  ask<K extends R['kind']>(
    request: Unnumbered<K>,
    onPart?: (part: ResponseTo<K>) => Promise<void>,
  ): Promise<ResponseTo<K>> {
    if (this.#closedBy !== undefined) return Promise.reject(this.#closedBy);
    return new Promise((resolve, reject) => {
      const id = this.#nextId++;
      this.#pending.set(id, { kind: RESPONSE_KIND[request.kind], onPart, resolve, reject });
      // The ID is the one field that `Unnumbered` omits.
      this.#send({ ...request, id } as unknown as R).catch((error: unknown) => {
        this.#pending.delete(id);
        reject(error instanceof Error ? error : new Fault('could not send a sync request', error));
      });
    });
  }

  /** Throws MalformedFrame for a response that matches no request. */
  async deliver(response: Response): Promise<void> {
    const pending = this.#pending.get(response.id);
    if (pending?.kind !== response.kind) throw new MalformedFrame(`unsolicited ${response.kind}`);
    // The casts hold because the kinds were compared above.
    if (response.kind === 'entries-answer' && response.more) {
      if (pending.onPart === undefined) throw new MalformedFrame('unexpected multi-part response');
      await pending.onPart(response as never);
      return;
    }
    this.#pending.delete(response.id);
    pending.resolve(response as never);
  }

  /** Fails every pending and every later request. */
  close(reason: Error): void {
    this.#closedBy = reason;
    for (const { reject } of this.#pending.values()) reject(reason);
    this.#pending.clear();
  }
}
