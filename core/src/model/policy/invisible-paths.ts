/**
 * Warns about invisible characters in policy paths. Such a rule does not match the path that its author sees. Earlier versions
 * stored such rules, so they are not rejected.
 */
import { firstInvisible, withInvisibleNamed } from '@holdfast/api/invisible';
import type { Steps } from '../../base/pace.ts';
import { readPolicy } from './policy.ts';

/** At most one warning. `text` is a valid policy. */
export function* invisiblePathWarnings(text: string): Steps<readonly string[]> {
  if (firstInvisible(text) === undefined) return [];
  const { rules } = yield* readPolicy(text);
  for (const { path } of rules) {
    const shown = path.map((part) => (part.kind === 'text' ? part.text : '{{...}}')).join('');
    if (firstInvisible(shown) !== undefined)
      return [
        `The path "${withInvisibleNamed(shown)}" has an invisible character: its rule does not apply to the same path without it.`,
      ];
  }
  return [];
}
