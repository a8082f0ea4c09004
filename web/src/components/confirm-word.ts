/** The word that a user must type to confirm an irreversible deletion. */

/** The name itself, or a plain word when the name cannot be typed into a line as it is. */
export function confirmWord(name: string): string {
  return /^[!-~]+(?: [!-~]+)*$/.test(name) && name.length <= 60 ? name : 'delete';
}
