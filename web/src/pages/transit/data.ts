/** Converts between the text that users type and the base64 that the transit API expects. Pure. */

export function toBase64(text: string): string {
  return new TextEncoder().encode(text).toBase64();
}

/** The text that base64 holds; undefined when it holds something else, such as a key. */
export function textIn(base64: string): string | undefined {
  try {
    const bytes = Uint8Array.fromBase64(base64);
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what tells a text from other data
    return /[\u0000-\u0008\u000e-\u001f]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}
