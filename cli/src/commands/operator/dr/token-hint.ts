/** Hints for the keys and tokens that a DR secondary has refused. */

export const WHOSE_KEYS =
  "A standby takes the primary's key shares. Its own earlier keys ended when it became a standby.";

export function tokenHint(program: string): string {
  return [
    'A DR secondary needs -dr-token with a DR operation token, or with an orphan batch token whose policy grants this path.',
    'It refuses ordinary tokens, the root token included.',
    `Key holders make a DR operation token with "${program} operator dr token".`,
  ].join('\n');
}
