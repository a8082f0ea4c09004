/** What a fuzz target is, and the one rule for all: only the refusals it names may come out. */

export type Target = {
  readonly name: string;
  /** Inputs to begin with: valid ones, and tokens that mutations put in. */
  readonly seeds: readonly Uint8Array[];
  readonly dictionary: readonly string[];
  /** What the parser makes of `input`. Throws what `refuses` accepts for bad input; anything else is a finding. */
  readonly run: (input: Uint8Array) => unknown;
  /** Whether a thrown value is the parser's declared way to refuse. */
  readonly refuses: (failure: unknown) => boolean;
  /** Largest mutated input, bytes. */
  readonly inputBytesMax: number;
  /** Valid or not, as large as they may come: what mutations make is too small to show what size costs. */
  readonly large: readonly Uint8Array[];
  /** Of one input, compared with other targets. The test divides its number of inputs by it. */
  readonly cost?: number;
};

const encoder = new TextEncoder();

/** `piece` again and again between two ends, `bytes` long in all or a little less. */
export function repeated(piece: string, bytes: number, before = '', behind = ''): Uint8Array {
  const room = bytes - seed(before + behind).length;
  return seed(before + piece.repeat(Math.floor(room / seed(piece).length)) + behind);
}

/** UTF-8 bytes of a seed. */
export function seed(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Input as text in which every byte is a character, for parsers of text that never see invalid UTF-8. */
export function latin1(input: Uint8Array): string {
  return Buffer.from(input.buffer, input.byteOffset, input.byteLength).toString('latin1');
}

/** Input as UTF-8 text, with replacement characters where it is not. */
export function utf8Text(input: Uint8Array): string {
  return Buffer.from(input.buffer, input.byteOffset, input.byteLength).toString('utf8');
}
