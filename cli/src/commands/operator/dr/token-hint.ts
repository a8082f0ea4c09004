/** Hints for the keys and tokens that a DR secondary has refused. */

export const WHOSE_KEYS =
  "A DR secondary uses the primary's key shares once its initial sync has finished. Its own keys stop working then, and a rekey retires earlier shares.";

export function tokenHint(program: string): string {
  return [
    'A DR secondary needs -dr-token with a DR operation token, or with an orphan batch token whose policy grants this path.',
    'It refuses regular tokens, including the root token, and batch tokens that have expired or that a root key rotation revoked.',
    `Key holders can generate a DR operation token with "${program} operator dr token".`,
  ].join('\n');
}
