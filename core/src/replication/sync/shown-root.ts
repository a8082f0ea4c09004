/** How many leading bytes of a Merkle root are shown. Ours are SHA-256, and Vault's are SHA-1, with 20 bytes. */
export const ROOT_BYTES = 20;

/** The 40 hex digits that status shows of a Merkle root. */
export function shownRoot(root: string): string {
  return root.slice(0, 2 * ROOT_BYTES);
}
