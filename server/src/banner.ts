/** The banner that the server prints at startup. */

/** Width up to which names are padded (Vault's). */
const NAME_WIDTH = 24;

/**
 * Formats the startup banner, sorted by name, in Vault's form that operators and scripts expect. Each word of a name is
 * capitalized.
 */
export function configurationBanner(facts: ReadonlyMap<string, string>): string {
  const lines = [...facts.entries()]
    .sort(([a], [b]) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1))
    .map(([name, value]) => `${title(name).padStart(NAME_WIDTH)}: ${value}`);
  return `==> Holdfast server configuration:\n\n${lines.join('\n')}\n`;
}

export const STARTED_LINE = '==> Holdfast server started! Log data will stream in below:\n';

function title(name: string): string {
  return name.replace(/\b[a-z]/g, (letter) => letter.toUpperCase());
}
