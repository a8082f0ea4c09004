/**
 * Finds invisible characters in the paths of a policy that is being written. Such a rule does not match the path that its author
 * sees. A grant then grants nothing, but a restriction would silently not apply.
 */

import { firstInvisible, withInvisibleNamed } from '@holdfast/api/invisible';
import type { Steps } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { onlyHasCapabilities } from './permissions.ts';
import { readPolicy } from './policy.ts';

/** Returns at most one warning, and throws Refusal 400 for a rule that restricts. `text` is a valid policy. */
export function* invisiblePathWarnings(text: string): Steps<readonly string[]> {
  if (firstInvisible(text) === undefined) return [];
  const { rules } = yield* readPolicy(text);
  let warning: string | undefined;
  for (const { path, permissions } of rules) {
    const shown = path.map((part) => (part.kind === 'text' ? part.text : '{{...}}')).join('');
    if (firstInvisible(shown) === undefined) continue;
    const found = `The path "${withInvisibleNamed(shown)}" has an invisible character: its rule does not apply to the same path without it.`;
    if (permissions.capabilities.has('deny') || !onlyHasCapabilities(permissions)) throw badRequest(found);
    warning ??= found;
  }
  return warning === undefined ? [] : [warning];
}
