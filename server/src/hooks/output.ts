/** The most bytes kept of a response body or of a program's output. */
export const OUTPUT_BYTES_MAX = 4096;

/** Decodes output, without terminal control characters. */
export function outputText(bytes: Buffer): string {
  return bytes
    .toString('utf8', 0, OUTPUT_BYTES_MAX)
    .replace(/[^\P{C}\n]/gu, ' ')
    .trim();
}
