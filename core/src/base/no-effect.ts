/** The warning about names inside a field, such as `options`, that a request has set without effect. */

const NAMES_MAX = 10;
const NAME_CHARACTERS_MAX = 64;

/** Returns the warning, or none if `names` is empty. It never shows a value, which may be a secret. */
export function noEffect(field: string, names: readonly string[], why: string): readonly string[] {
  if (names.length === 0) return [];
  const shown = names.slice(0, NAMES_MAX).map((name) => JSON.stringify(name.slice(0, NAME_CHARACTERS_MAX)));
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  return [`${shown.join(', ')}${more} in ${field} ${names.length === 1 ? 'has' : 'have'} no effect: ${why}`];
}
