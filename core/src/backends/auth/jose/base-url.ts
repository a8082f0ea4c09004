/** An address that paths are put behind, as people paste it: with spaces around it and slashes at its end. */
export function baseUrl(pasted: string): string {
  const url = pasted.trim();
  let end = url.length;
  // An expression would look at every slash again and again.
  while (url[end - 1] === '/') end -= 1;
  return url.slice(0, end);
}
