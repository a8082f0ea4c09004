/** The names that Vault's paths accept for roles, keys and the like. */

const IDENTIFIER = /^\w(?:[\w.-]*\w)?$/;

/** Whether `name` consists of letters, digits and "_", with "." and "-" allowed except at either end. */
export function isIdentifier(name: string): boolean {
  return IDENTIFIER.test(name);
}
