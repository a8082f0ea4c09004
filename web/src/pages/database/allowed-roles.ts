/** The `allowed_roles` of a connection: names, in which "*" stands for any text. Pure. */
import type { Json } from '../../api/call.ts';

export function allowedRolesOf(connection: Json): readonly string[] {
  return [connection['allowed_roles'] ?? []].flat().map(String);
}

export function allows(allowed: readonly string[], role: string): boolean {
  const source = (pattern: string) => pattern.split(/\*+/).map(RegExp.escape).join('.*');
  return allowed.some((pattern) => new RegExp(`^${source(pattern)}$`).test(role));
}

export function withRole(allowed: readonly string[], role: string): readonly string[] {
  return allows(allowed, role) ? allowed : [...allowed, role];
}
