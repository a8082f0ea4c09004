/**
 * The JSON bodies of calls and replies. A body may be larger than a frame, so everything but its end is sent ahead in `body-part`
 * frames. Numbers stay as they were written, as in a client's request.
 */
import { isObject } from '@holdfast/api/values';
import { type Bytes, concatInSteps, text } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { readJsonExact } from '../../../base/json.ts';
import { jsonBytes } from '../../../base/json-text.ts';
import { HTTP_BODIES_BYTES_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import type { BodyPart, Call, Frame, Reply } from './frames.ts';

/** Small enough that changes and other calls pass between two parts. */
const PART_BYTES: number = 512 * 1024;

/** Encodes and decodes bodies for one side of a connection. */
export class CallBodies {
  readonly #env: Env;
  readonly #send: (frame: Frame) => Promise<void>;
  /** Large bodies are sent one at a time, so the receiver holds the parts of only one. */
  readonly #sending = new Mutex();
  #received: { readonly id: number; readonly parts: Bytes[]; bytes: number } | undefined;

  constructor(env: Env, send: (frame: Frame) => Promise<void>) {
    this.#env = env;
    this.#send = send;
  }

  /** Encodes a body. Refusal 413 for one that the peer would not accept. */
  async encode(body: Json): Promise<Bytes> {
    const bytes = await runPaced(jsonBytes(body), paceOf(this.#env));
    if (bytes.length > HTTP_BODIES_BYTES_MAX) throw new Refusal(413, PERFORMANCE_TEXT.callTooLarge);
    return bytes;
  }

  send(frame: Call | Reply): Promise<void> {
    const { id, body } = frame;
    if (body.length <= PART_BYTES) return this.#send(frame);
    return this.#sending.run(async () => {
      let at = 0;
      for (; body.length - at > PART_BYTES; at += PART_BYTES)
        await this.#send({ kind: 'body-part', id, bytes: body.subarray(at, at + PART_BYTES) });
      await this.#send({ ...frame, body: body.subarray(at) });
    });
  }

  takePart({ id, bytes }: BodyPart): void {
    this.#received ??= { id, parts: [], bytes: 0 };
    const received = this.#received;
    received.parts.push(bytes);
    received.bytes += bytes.length;
    if (received.id !== id || received.bytes > HTTP_BODIES_BYTES_MAX)
      throw new MalformedFrame('unexpected part');
  }

  /** Returns the whole body of `frame`. Call it before the next frame is handled. */
  async decode({ id, body }: Call | Reply): Promise<Json> {
    const ahead = this.#received?.id === id ? this.#received.parts : [];
    if (ahead.length > 0) this.#received = undefined;
    const pace = paceOf(this.#env);
    const whole = ahead.length === 0 ? body : await runPaced(concatInSteps([...ahead, body]), pace);
    const document = await runPaced(readJsonExact(text(whole)), pace);
    if (!isObject(document)) throw new MalformedFrame('the body of a call or reply is not a JSON object');
    return document;
  }
}
