/** Long campaigns run short in CI, to keep its budget. Without `CI=true` they run in full. */

export const IS_SHORT: boolean = process.env['CI'] === 'true';

/** Days since 1970: a seed that lets successive days try different cases. */
export const TODAY: number = Math.floor(Date.now() / 86_400_000);

/** All of `cases`; in CI every `step`th, so that `step` days cover them all. */
export function shareOf<T>(cases: readonly T[], step: number): readonly T[] {
  return IS_SHORT ? cases.filter((_, at) => at % step === TODAY % step) : cases;
}
