/**
 * Maps former names of mount types to current ones. A mount keeps showing the name that it was created with, because Terraform
 * destroys a mount whose type has changed.
 */
export const MOUNT_ALIASES: ReadonlyMap<string, string> = new Map([
  ['generic', 'kv'],
  ['aws-ec2', 'aws'],
]);

/** Returns the current name of a mount type that may be shown under a former one. */
export function currentType(shown: string): string {
  return MOUNT_ALIASES.get(shown) ?? shown.replace(/^ns_(system|identity|token|cubbyhole)$/, '$1');
}
