/** Whether `name` may be the name of an HTTP header, which RFC 9110 calls a token. */
export function isHeaderName(name: string): boolean {
  return /^[\w!#$%&'*+.^`|~-]+$/.test(name);
}
