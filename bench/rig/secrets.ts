/** The secrets of every measurement. */

export const VALUE = '0123456789abcdef'.repeat(19).slice(0, 300);
export const SECRET_BODY = JSON.stringify({ data: { value: VALUE } });

/** A thousand secrets in each folder, or all at the top of the mount. */
export type Layout = 'folders' | 'flat';

/** Returns the name of secret `n`. Names sort in numeric order. */
export function secretName(n: number, layout: Layout): string {
  const digits = String(n).padStart(8, '0');
  return `app${digits.slice(0, -3)}${layout === 'flat' ? '-' : '/'}k${digits.slice(-3)}`;
}

export function secretPath(n: number, layout: Layout = 'folders'): string {
  return `secret/data/${secretName(n, layout)}`;
}
