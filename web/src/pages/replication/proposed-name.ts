/** `base`, or the first of `base-2`, `base-3` and so on that is free. */
export function proposedName(base: string, taken: readonly string[]): string {
  let name = base;
  for (let number = 2; taken.includes(name); number += 1) name = `${base}-${number}`;
  return name;
}
