/** Input that two parsers could read differently gets a warning, or with `strict_parsing` a refusal. */
import { pathBelow } from '../../../backends/plugins/special-paths.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { CoreConfig } from '../core.ts';

export const NOT_CANONICAL = 'vault request paths must be canonical and not relative';

/** With `strict_parsing`, throws Refusal 400 if a parser has `warnings`. */
export function refuseAmbiguous({ strictParsing }: CoreConfig, warnings: readonly string[]): void {
  if (strictParsing && warnings.length > 0)
    throw badRequest(`strict_parsing refuses this input: ${warnings.join(' ')}`);
}

/**
 * With `strict_parsing`, refuses a request whose body is ambiguous, or whose path has an empty segment. Only escaped slashes can
 * produce one here, because the listener redirects other such paths.
 */
export function checkRequestSyntax(config: CoreConfig, { path, warnings = [] }: Request): void {
  if (!config.strictParsing) return;
  if (hasEmptySegment(path)) throw badRequest(NOT_CANONICAL);
  refuseAmbiguous(config, warnings);
}

/**
 * Whether a path with an empty segment must be kept from a plugin. Vault sends a plugin no empty segment. A plugin that cleans
 * `a//b` would serve `a/b`, past the policies and the `sudo` of that path. `passesEmptySegments` turns this off, for items that a
 * plugin has already stored under such a name.
 */
export function isWithheldFromPlugin(config: CoreConfig, mount: MountEntry, request: Request): boolean {
  return !config.passesEmptySegments && hasEmptySegment(pathBelow(mount, request));
}

function hasEmptySegment(path: string): boolean {
  return path.startsWith('/') || path.includes('//');
}
