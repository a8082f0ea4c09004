/** Validation errors for a number of shares and their threshold. Pure; the server checks again. */
export type ShareErrors = { readonly shares: string | undefined; readonly threshold: string | undefined };

const SHARES_MAX = 255;

export function checkShares(shares: string, threshold: string): ShareErrors {
  const n = wholeNumber(shares);
  const t = wholeNumber(threshold);
  const sharesError =
    n === undefined || n < 1 || n > SHARES_MAX ? `Enter a whole number from 1 to ${SHARES_MAX}.` : undefined;
  if (t === undefined || t < 1)
    return { shares: sharesError, threshold: 'Enter a whole number of at least 1.' };
  if (n !== undefined && t > n) return { shares: sharesError, threshold: 'At most the number of shares.' };
  if (n !== undefined && n > 1 && t === 1) {
    return { shares: sharesError, threshold: 'With more than one share, the threshold must be at least 2.' };
  }
  return { shares: sharesError, threshold: undefined };
}

function wholeNumber(text: string): number | undefined {
  return /^\d{1,4}$/.test(text.trim()) ? Number(text) : undefined;
}
