/** Input that two readers could understand differently gets a warning, or with `strict_parsing` a refusal. */
import { badRequest } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { CoreConfig } from '../core.ts';

/** Refusal 400 with `strict_parsing` when a parser has `warnings`. */
export function refuseAmbiguous({ strictParsing }: CoreConfig, warnings: readonly string[]): void {
  if (strictParsing && warnings.length > 0)
    throw badRequest(`strict_parsing refuses this input: ${warnings.join(' ')}`);
}

/** The same for the body of a request, and for its path. The listener has redirected all but escaped slashes. */
export function checkRequestSyntax(config: CoreConfig, { path, warnings = [] }: Request): void {
  if (!config.strictParsing) return;
  if (path.startsWith('/') || path.includes('//'))
    throw badRequest('vault request paths must be canonical and not relative');
  refuseAmbiguous(config, warnings);
}
