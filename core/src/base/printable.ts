/**
 * Matches a character that a name must not have. The rule is the same for bodies and paths, so that every stored name can be
 * requested again. It allows what Go calls printable (Vault's rule for paths), and the spaces and joiners in personal names,
 * Persian words and emoji. Control characters, bidirectional marks and other invisible characters are refused.
 */
const UNPRINTABLE = /[^\p{L}\p{M}\p{N}\p{P}\p{S}\p{Zs}\u200C\u200D]/u;

export function isPrintable(text: string): boolean {
  return !UNPRINTABLE.test(text);
}
