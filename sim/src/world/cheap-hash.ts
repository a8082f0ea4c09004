/**
 * A substitute for SHA-256 at a fifth of its cost: 32 bytes that depend on every input bit. It detects accidental changes but is
 * not collision-resistant, which the simulation does not need.
 */

const LANES = 8;
const SEEDS = [
  0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
] as const;

export function cheapHash(message: Uint8Array): Uint8Array {
  let a = SEEDS[0] ^ message.length;
  let b: number = SEEDS[1];
  let c: number = SEEDS[2];
  let d: number = SEEDS[3];
  const { length } = message;
  for (let at = 0; at < length; at += 4) {
    const word =
      (message[at] as number) |
      ((message[at + 1] ?? 0) << 8) |
      ((message[at + 2] ?? 0) << 16) |
      ((message[at + 3] ?? 0) << 24);
    a = Math.imul(a ^ word, 0xcc9e2d51);
    a = (a << 15) | (a >>> 17);
    b = (Math.imul(b ^ a, 0x1b873593) + word) | 0;
    b = (b << 13) | (b >>> 19);
    c = Math.imul(c + b, 0x85ebca6b) ^ (c >>> 15);
    d = (Math.imul(d ^ c, 0xc2b2ae35) + a) | 0;
  }
  const out = new Uint8Array(4 * LANES);
  for (let lane = 0; lane < LANES; lane++) {
    a = mix(a ^ d ^ (SEEDS[lane] as number));
    b = mix(b + a);
    c = mix(c ^ b);
    d = mix(d + c);
    out[4 * lane] = d;
    out[4 * lane + 1] = d >>> 8;
    out[4 * lane + 2] = d >>> 16;
    out[4 * lane + 3] = d >>> 24;
  }
  return out;
}

function mix(value: number): number {
  let h = value;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
