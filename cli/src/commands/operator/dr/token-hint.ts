/** The hint for a token that a DR operation has refused. */
export function tokenHint(program: string): string {
  return [
    'A DR secondary needs -dr-token with a DR operation token, or with an orphan batch token whose policy grants this path.',
    'It refuses ordinary tokens, the root token included.',
    `Key holders make a DR operation token with "${program} operator dr token".`,
  ].join('\n');
}
