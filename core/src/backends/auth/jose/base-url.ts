/** Normalizes a base URL as users paste it, by removing surrounding spaces and trailing slashes. */
export function baseUrl(pasted: string): string {
  const url = pasted.trim();
  let end = url.length;
  // A regular expression would take quadratic time on many slashes.
  while (url[end - 1] === '/') end -= 1;
  return url.slice(0, end);
}
