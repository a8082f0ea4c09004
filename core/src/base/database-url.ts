/** Checks for database URLs that operators enter. */

export const AMBIGUOUS_URL =
  'the URL is ambiguous: percent-encode "@", "/", "?" and "#" in the user name, password and database name, as %40, %2F, %3F and %23';

/** Parameters whose value may hold "@": a login such as `name@server`, a path, or a label. */
const WITH_AT = /^(?:user|password|dbname|database|host|passfile|options|application_name|ssl\w+)=/;

/**
 * Whether a password may extend beyond the URL's authority component. A parser would take part of it for the host, which is then
 * resolved and logged. A fragment is ambiguous too: it would hide the parameters after it, such as `sslmode`.
 */
export function isAmbiguousUrl(url: string): boolean {
  const found = /^[a-z][a-z0-9+.-]*:\/\/[^/?]*([^?]*)\??(.*)$/is.exec(url);
  if (found === null) return false;
  const [, path = '', query = ''] = found;
  return (
    url.includes('#') ||
    path.includes('@') ||
    query.split('&').some((parameter) => parameter.includes('@') && !WITH_AT.test(parameter))
  );
}
