/** The one function that `api` takes from `@exodus/bytes`. The library's own types would give `core` and `api` those of Node.js. */
export function getBOMEncoding(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null;
