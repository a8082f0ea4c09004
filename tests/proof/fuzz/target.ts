/** The fuzz target type. A target may throw only the refusals that it declares. */

export type Target = {
  readonly name: string;
  /** Seed inputs: valid ones, and tokens for mutations to insert. */
  readonly seeds: readonly Uint8Array[];
  readonly dictionary: readonly string[];
  /** Parses `input`. For bad input it may throw what `refuses` accepts; anything else is a finding. */
  readonly run: (input: Uint8Array) => unknown;
  /** Whether a thrown value is the parser's declared way to refuse. */
  readonly refuses: (failure: unknown) => boolean;
  /** Largest mutated input, bytes. */
  readonly inputBytesMax: number;
  /** Inputs of the maximum size, valid or not. Mutated inputs are too small to show what size costs. */
  readonly large: readonly Uint8Array[];
  /** The cost of one input, relative to other targets. The test divides its number of inputs by it. */
  readonly cost?: number;
};

const encoder = new TextEncoder();

/** Repeats `piece` between a prefix and a suffix, up to `bytes` in total. */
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
