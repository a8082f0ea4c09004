/**
 * Input that two parsers could read differently is refused, as in Vault 2.0. Unless `strict_parsing` is set, that spares what
 * may already be stored: names with an empty segment in built-in mounts, and policies that a server has accepted before.
 */
import { pathBelow } from '../../../backends/plugins/special-paths.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { CoreConfig } from '../core.ts';

export const NOT_CANONICAL = 'vault request paths must be canonical and not relative';

/** Throws Refusal 400 if a parser has `warnings`. Each ends with a colon and how the input is read, which then does not apply. */
export function refuseAmbiguous(config: CoreConfig, warnings: readonly string[], wasAccepted = false): void {
  if (warnings.length === 0 || !(config.strictParsing ?? !wasAccepted)) return;
  const faults = warnings.map((warning) => warning.replace(/: [^:]*$/, '.'));
  throw badRequest(`strict_parsing refuses this input: ${faults.join(' ')}`);
}

/**
 * Refuses a request whose body is ambiguous, or with `strict_parsing = true` one whose path has an empty segment. Only escaped
 * slashes can produce one here, because the listener redirects other such paths.
 */
export function checkRequestSyntax(config: CoreConfig, { path, warnings = [] }: Request): void {
  if (config.strictParsing && hasEmptySegment(path)) throw badRequest(NOT_CANONICAL);
  refuseAmbiguous(config, warnings);
}

/**
 * Whether a path with an empty segment must be kept from a plugin. Vault sends a plugin no empty segment. A plugin that cleans
 * `a//b` would serve `a/b`, past the policies and the `sudo` of that path. `strict_parsing = false` turns this off, for items that
 * a plugin has already stored under such a name.
 */
export function isWithheldFromPlugin(config: CoreConfig, mount: MountEntry, request: Request): boolean {
  return config.strictParsing !== false && hasEmptySegment(pathBelow(mount, request));
}

function hasEmptySegment(path: string): boolean {
  return path.startsWith('/') || path.includes('//');
}
