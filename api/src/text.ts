/**
 * Text decoding for configuration, policies, JSON and values from files: UTF-8, or UTF-16 with a byte-order mark, as Windows writes
 * it. The mark is dropped. Anything else is rejected, because storing it with replacement characters would be irreversible.
 */
import { getBOMEncoding } from '#byte-order-mark';

declare const TextDecoder: new (
  label: string,
  options: { readonly fatal: boolean },
) => { decode(bytes: Uint8Array, options?: { readonly stream: boolean }): string };

/** Thrown for bytes that are not valid text. */
export class NotText extends Error {
  override readonly name = 'NotText';

  constructor(message = 'not UTF-8 text') {
    super(message);
  }
}

const BOM = '\uFEFF';

/** Decodes `bytes`. Throws NotText. */
export function decodeText(bytes: Uint8Array): string {
  const [text = ''] = decodeTextChunks(bytes, bytes.length);
  return text;
}

/** Decodes `bytes` in chunks, for callers that must yield in between. Throws NotText at the first invalid chunk. */
export function* decodeTextChunks(bytes: Uint8Array, chunkBytes = 64 * 1024): Generator<string, undefined> {
  const decoder = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true });
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const end = at + chunkBytes;
    try {
      yield decoder.decode(bytes.subarray(at, end), { stream: end < bytes.length });
    } catch {
      throw new NotText();
    }
  }
}

/**
 * Decodes a file of which only ASCII parts count, such as PEM blocks. Invalid bytes become replacement characters, so that a
 * comment around those parts may be in Latin-1.
 */
export function decodeLeniently(bytes: Uint8Array): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: false }).decode(bytes);
}

/** Strips the byte-order mark from text that was decoded elsewhere. */
export function withoutBom(text: string): string {
  return text.startsWith(BOM) ? text.slice(BOM.length) : text;
}

/** Users paste nothing longer, and cleaning it would be slow. A longer text is only trimmed. */
const PASTED_CHARACTERS_MAX = 128 * 1024;

const OPENING = '"\'`\u201c\u201d\u201e\u2018\u2019\u00ab';
const CLOSING = '"\'`\u201c\u201d\u2018\u2019\u00bb';

/**
 * Cleans a pasted token, key share or code: removes the line breaks, spaces and quotes that terminals, mail and JSON files put
 * around it, and the line breaks that they insert. Only for values that never contain these characters; a password may.
 */
export function pastedText(text: string): string {
  if (text.length > PASTED_CHARACTERS_MAX) return text.trim();
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  const line = lines.join('').trim();
  // A line of a JSON file ends with a comma.
  const end = line.endsWith(',') ? -2 : -1;
  const quoted = line.length > 1 && OPENING.includes(line[0] ?? '') && CLOSING.includes(line.at(end) ?? '');
  const bare = quoted ? line.slice(1, end).trim() : line;
  // Mail programs turn the line breaks in a long JWT into spaces.
  return bare.startsWith('eyJ') ? bare.replace(/\s/g, '') : bare;
}

/** A regular expression for this would take quadratic time on a long run of slashes that is not at the end. */
export function withoutTrailingSlashes(path: string): string {
  let end = path.length;
  while (path[end - 1] === '/') end -= 1;
  return path.slice(0, end);
}

/** Removes the slashes at both ends. */
export function trimSlashes(path: string): string {
  return withoutTrailingSlashes(path).replace(/^\/+/, '');
}
