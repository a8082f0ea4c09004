/** The checks that are typed into the form of a drill. Pure. */
import { isObject } from '@holdfast/api/values';

/** Parses the checks: one API path per line, or JSON. Undefined for text that starts like JSON but is invalid. */
export function checksOf(typed: string): readonly unknown[] | undefined {
  const text = typed.trim();
  if (!/^[[{]/.test(text))
    return text
      .split('\n')
      .map((line) => ({ path: line.trim() }))
      .filter(({ path }) => path !== '');
  try {
    return [JSON.parse(text)].flat();
  } catch {
    return undefined;
  }
}

/** Whether a check would run without any token: it has none, expects no refusal, and follows no login. */
export function needsToken(checks: readonly unknown[]): boolean {
  for (const check of checks.filter(isObject)) {
    const path = String(check['path']);
    if (/(?:^|\/)auth\/.+\/login(?:\/|$)/.test(path)) return false;
    if (check['token'] === undefined && check['status'] !== 403) return true;
  }
  return false;
}
