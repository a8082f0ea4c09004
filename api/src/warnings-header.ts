/** The warnings of a 204 response, which has no body: a JSON array of strings, in ASCII. */

export const WARNINGS_HEADER = 'x-holdfast-warnings';

/** By default, nginx refuses a response whose headers exceed 4 KiB together. */
const HEADER_BYTES_MAX = 2048;
const TRUNCATED = 'The warnings are truncated. The server log has all of them.';

/** Encodes warnings as the header's value, truncated to its size limit. */
export function formatWarnings(warnings: readonly string[]): string {
  const kept: string[] = [];
  let bytesLeft = HEADER_BYTES_MAX - asciiJson([TRUNCATED]).length;
  for (const warning of warnings) {
    let text = warning.slice(0, bytesLeft);
    while (text !== '' && asciiJson([text]).length > bytesLeft)
      text = text.slice(0, Math.floor(text.length / 2));
    if (text !== '') {
      kept.push(text);
      bytesLeft -= asciiJson([text]).length;
    }
    if (text !== warning) return asciiJson([...kept, TRUNCATED]);
  }
  return asciiJson(kept);
}

/** Decodes the header. A value that a proxy has damaged is returned as it is, because the request has succeeded. */
export function parseWarnings(header: string | null | undefined): readonly string[] {
  if (!header) return [];
  try {
    const parsed: unknown = JSON.parse(header);
    return Array.isArray(parsed) ? parsed.map(String) : [header];
  } catch {
    return [header];
  }
}

function asciiJson(texts: readonly string[]): string {
  return JSON.stringify(texts).replace(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
