/**
 * Encodes and decodes the frames of one protocol, given by their formats (`fields.ts`). A frame is its number, its fields and a checksum.
 *
 * A number is never reused, and a frame with an unknown number ends the connection (R27: halt, never skip). New fields
 * are appended to a frame.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { FrameBuffers } from '../network.ts';
import { type Crc32, SUM_BYTES, setChecksum, withoutChecksum } from './checksum.ts';
import type { FrameFormat } from './fields.ts';
import { FrameReader, FrameWriter, MalformedFrame } from './wire.ts';

export type AnyFrame = { readonly kind: string };

/** The largest number that LEB128 encodes in one byte. */
const NUMBER_MAX = 0x7f;

export class FrameCodec<F extends AnyFrame> {
  readonly #byKind = new Map<string, FrameFormat<F>>();
  readonly #byNumber = new Map<number, FrameFormat<F>>();

  constructor(formats: readonly FrameFormat<F>[]) {
    for (const format of formats) {
      assert(format.number <= NUMBER_MAX, `the number of frame ${format.kind} does not fit one byte`);
      assert(!this.#byNumber.has(format.number), `frame number ${format.number} is used twice`);
      this.#byKind.set(format.kind, format);
      this.#byNumber.set(format.number, format);
    }
  }

  encode(frame: F, crc32?: Crc32, buffers?: FrameBuffers): Bytes {
    const format = this.#byKind.get(frame.kind);
    assert(format !== undefined, 'a frame to send is of this protocol');
    const writer = new FrameWriter().number(format.number);
    format.write(writer, frame);
    return setChecksum(writer.finish(SUM_BYTES, buffers), crc32);
  }

  /** Throws MalformedFrame unless `bytes` are a frame of this protocol. */
  decode(bytes: Bytes, crc32?: Crc32): F {
    const frame = withoutChecksum(bytes, crc32);
    const number = frame[0];
    const format = number === undefined ? undefined : this.#byNumber.get(number);
    if (format === undefined) throw new MalformedFrame(`unknown frame type ${number ?? 'none'}`);
    return format.read(new FrameReader(frame.subarray(1)));
  }
}
