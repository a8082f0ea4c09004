/** URLs and their parameters, parsed and formatted by the platform (WHATWG URL). Nothing here does I/O. */
type Parameters = {
  get(name: string): string | null;
  delete(name: string): void;
  toString(): string;
};

export type Address = {
  readonly origin: string;
  readonly pathname: string;
  readonly hostname: string;
  port: string;
  readonly searchParams: Parameters;
  readonly href: string;
};

declare const URL: { parse(text: string): Address | null };
declare const URLSearchParams: new (fields: Readonly<Record<string, string>>) => Parameters;

export function parseAddress(text: string): Address | undefined {
  return URL.parse(text) ?? undefined;
}

/** `application/x-www-form-urlencoded`, in the order of the names; empty values are left out. */
export function encodeForm(fields: Readonly<Record<string, string | undefined>>): string {
  const given = Object.entries(fields).filter((entry): entry is [string, string] => Boolean(entry[1]));
  return new URLSearchParams(Object.fromEntries(given.sort(([a], [b]) => (a < b ? -1 : 1)))).toString();
}

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/;

/** Whether a token sent to this URL is protected from eavesdropping. */
export function isConfidential({ origin, hostname }: Address): boolean {
  return origin.startsWith('https://') || LOOPBACK.test(hostname);
}

/**
 * Whether the issuer may redirect browsers to `uri`. On loopback any port is allowed, because a native app listens on whichever
 * is free (RFC 8252, section 7.3).
 */
export function isAllowedRedirect(uri: string, allowed: readonly string[]): boolean {
  const requested = parseAddress(uri);
  if (requested === undefined) return false;
  if (!LOOPBACK.test(requested.hostname)) {
    return allowed.some((one) => one.toLowerCase() === uri.toLowerCase());
  }
  return allowed.some((one) => {
    const known = parseAddress(one);
    return known !== undefined && withoutPort(known) === withoutPort(requested);
  });
}

function withoutPort(address: Address): string {
  address.port = '';
  return address.href;
}
