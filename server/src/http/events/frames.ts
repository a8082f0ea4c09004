/**
 * The internal framing of event subscriptions: one byte for the kind, four for the length, then the payload. A subscription is an
 * ordinary streamed response until it reaches the thread that holds the client's connection. So request workers and standby nodes
 * pass it on like any other. Its body is these frames (docs/formats/forwarding.md).
 */

/** Marks such a response. */
export const FRAMES_HEADER = 'x-holdfast-event-frames';

/** The opcodes of RFC 6455, 5.2. */
export const FRAME = { text: 1, binary: 2, close: 8 } as const;

/** The close codes of RFC 6455, 7.4, and its registry. */
export const CLOSE = { unavailable: 1001, denied: 1008, resync: 1012, slow: 1013 } as const;

const HEAD_BYTES = 5;
/** The longest reason that fits into a WebSocket close frame. */
const REASON_BYTES_MAX = 123;

/** Encodes a frame. `kind` is one of FRAME. */
export function frameOf(kind: number, payload: Uint8Array): Buffer {
  // A frame from Node's pool would keep a whole slab alive while it waits for a slow subscriber.
  const frame = Buffer.allocUnsafeSlow(HEAD_BYTES + payload.length);
  frame.writeUInt8(kind);
  frame.writeUInt32BE(payload.length, 1);
  frame.set(payload, HEAD_BYTES);
  return frame;
}

/** Encodes a close frame with a WebSocket close code. A long reason is truncated. */
export function closeFrame(code: number, reason: string): Buffer {
  const payload = Buffer.alloc(2 + REASON_BYTES_MAX);
  payload.writeUInt16BE(code);
  // `write` cuts between characters.
  return frameOf(FRAME.close, payload.subarray(0, 2 + payload.write(reason, 2)));
}

/** Calls `take` for each complete frame in `bytes`, and returns the remaining bytes. */
export function readFrames(bytes: Buffer, take: (kind: number, payload: Buffer) => void): Buffer | undefined {
  let at = 0;
  while (at + HEAD_BYTES <= bytes.length) {
    const end = at + HEAD_BYTES + bytes.readUInt32BE(at + 1);
    if (end > bytes.length) break;
    take(bytes.readUInt8(at), bytes.subarray(at + HEAD_BYTES, end));
    at = end;
  }
  return at === bytes.length ? undefined : bytes.subarray(at);
}
