/** The secrets of every measurement. */

export const VALUE = '0123456789abcdef'.repeat(19).slice(0, 300);
export const SECRET_BODY = JSON.stringify({ data: { value: VALUE } });

/** A thousand in a folder. The order of the numbers is the order of the keys. */
export function secretName(n: number): string {
  return `app${String(Math.floor(n / 1000)).padStart(5, '0')}/k${String(n % 1000).padStart(3, '0')}`;
}

export function secretPath(n: number): string {
  return `secret/data/${secretName(n)}`;
}
