/** Refuses a misspelled setting that would have restricted something. Ignoring it would do more than the client asked for. */
import { suggestion } from '@holdfast/api/suggest';
import { isSetIn } from '@holdfast/api/unsupported-fields';
import { parseBool } from '@holdfast/api/values';
import { badRequest } from './refusal.ts';

/** The names of the settings that limit access, a lifetime or the effect of a request. */
const RESTRICTION =
  /(?:^|_)(?:bound|allowed|disallowed|denied|permitted|excluded|required?|enforce|cidrs?|ttl|uses|policies|expiration|cas)(?:_|$)|^(?:dry_run|not_after|exclude|filter|disabled?|local|associated_data|delete_version_after|max_path_length|token_no_default_policy|no_default_policy)$/;

/** The switches that restrict when they are off. */
const PERMISSION = /^allow_/;

const NAME_CHARACTERS_MAX = 64;

/** Whether the setting with this name restricts something. */
export function isRestriction(name: string): boolean {
  return RESTRICTION.test(name);
}

/**
 * Throws Refusal 400 if the unknown setting `name` has a value, and resembles a restriction among `known`. Other unknown settings
 * pass, because clients send back what they have read, and the fields of other versions.
 */
export function refuseMisspelled(name: string, value: unknown, known: Iterable<string>): void {
  const meant = suggestion(name, known);
  // `token` begins like `token_policies`, but is a name of its own.
  if (meant === undefined || (meant.startsWith(`${name}_`) && !isRestriction(name))) return;
  const isTurnedOff = PERMISSION.test(meant) && parseBool(String(value)) === false;
  if (isTurnedOff || (isRestriction(meant) && isSetIn({}, value))) throw badRequest(typoText(name, meant));
}

export function typoText(name: string, meant: string): string {
  return `${JSON.stringify(name.slice(0, NAME_CHARACTERS_MAX))} is an unrecognized parameter; did you mean "${meant}"?`;
}
