/** Remote calls from a performance secondary to its primary, over one connection. A call is never sent twice. */
import { isObject } from '@holdfast/api/values';
import type { Env, Signal } from '../../../base/env.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import { Requests } from '../../link/requests.ts';
import type { Session } from '../../skeleton/session.ts';
import { CallBodies } from '../protocol/call-bodies.ts';
import type { BodyPart, Frame, Reply } from '../protocol/frames.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

/** There is no connection, so the primary has not seen the call. */
export class NoPrimary extends Refusal {
  /** `lagMs` is how old the shared data here is, if that is known. `reason` adds detail, as on a fenced primary. */
  constructor(lagMs?: number, reason?: string) {
    const age = lagMs === undefined ? 'of unknown age' : `up to ${Math.ceil(lagMs / 1000)} s old`;
    const why = reason === undefined ? PERFORMANCE_TEXT.noPrimary : `${reason}. The request did nothing`;
    super(503, `${why}. The shared data here is ${age}`);
  }
}

/** The connection ended after the call was sent. Clients retry 5xx, so this is the status that says "unknown". */
export class OutcomeUnknown extends Refusal {
  constructor() {
    super(504, PERFORMANCE_TEXT.outcomeUnknown);
  }
}

/** A reply with its body decoded. */
export type CallOutcome = Omit<Reply, 'body'> & { readonly body: Json };

export class Calls {
  readonly #bodies: CallBodies;
  readonly #signal: Signal;
  readonly #replies: Requests<CallOutcome>;
  #nextId = 1;

  constructor(env: Env, session: Session<Frame>) {
    this.#bodies = new CallBodies(env, (frame) => session.send(frame));
    this.#signal = session.signal;
    this.#replies = session.own(new Requests<CallOutcome>());
  }

  /** Sends a call, and resolves with its reply. Rejects with NoPrimary or OutcomeUnknown. */
  async send(name: string, document: Json): Promise<CallOutcome> {
    const body = await this.#bodies.encode(document);
    if (this.#signal.aborted) throw new NoPrimary();
    const id = this.#nextId++;
    const send = () => this.#bodies.send({ kind: 'call', id, name, body });
    return this.#replies
      .request({ kind: 'reply', id }, send)
      .catch(() => Promise.reject(new OutcomeUnknown()));
  }

  /** Handles a reply from the primary, or a part of its body. */
  async take(frame: Reply | BodyPart): Promise<void> {
    if (frame.kind === 'body-part') return this.#bodies.takePart(frame);
    return this.#replies.deliver({ ...frame, body: await this.#bodies.decode(frame) });
  }
}

/** The primary's refusal in a reply; undefined for a success. */
export function refusalIn({ status, body }: CallOutcome): Refusal | undefined {
  if (status === 200) return undefined;
  const errors = Array.isArray(body['errors']) ? body['errors'].map(String) : [];
  return new Refusal(status, errors, isObject(body['with']) ? body['with'] : undefined);
}
