/** Reading values of unknown shape, the same way in every package: thrown errors, parsed JSON, booleans as text. */

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The code of a system error, such as `ENOENT`. Undefined for anything else that was thrown. */
export function codeOf(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}

/** The result of `read`, or undefined if it throws. For functions that report invalid input or a missing file only by throwing. */
export function undefinedOnError<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Whether `value` is a JSON object. A number kept with its exact digits is an object to `typeof`, but not here. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  // An older browser lacks the function. It can still show the pages that need no exact numbers.
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !JSON.isRawJSON?.(value);
}

/** `value` if it is a JSON object, or else an empty one. */
export function objectOf(value: unknown): Readonly<Record<string, unknown>> {
  return isObject(value) ? value : {};
}

const TRUE: ReadonlySet<string> = new Set(['1', 't', 'T', 'true', 'TRUE', 'True']);
const FALSE: ReadonlySet<string> = new Set(['0', 'f', 'F', 'false', 'FALSE', 'False']);

/** Accepts what Go's `strconv.ParseBool` accepts, as Vault does. Undefined for any other text. */
export function parseBool(text: string): boolean | undefined {
  if (TRUE.has(text)) return true;
  return FALSE.has(text) ? false : undefined;
}
