/** Reads the claims of a secondary activation token, a JWT whose signature only the primary can verify. Pure. */

export type ActivationClaims = {
  /** API address of the primary; empty when it has none. */
  readonly address: string;
  /** The expiry in ms since 1970; undefined when the token has none. */
  readonly expires: number | undefined;
};

/** Undefined for a token that is not a JWT (encrypted for a public key, or mistyped). */
export function readActivationToken(token: string): ActivationClaims | undefined {
  const parts = token.trim().split('.');
  if (parts.length !== 3) return undefined;
  try {
    const json: unknown = JSON.parse(fromBase64Url(parts[1] ?? ''));
    if (typeof json !== 'object' || json === null) return undefined;
    const claims: Record<string, unknown> = { ...json };
    return {
      address: typeof claims['addr'] === 'string' ? claims['addr'] : '',
      expires: typeof claims['exp'] === 'number' ? claims['exp'] * 1000 : undefined,
    };
  } catch {
    return undefined;
  }
}

/**
 * Whether the token needs no separate API address of the primary. A token that is encrypted for a public key needs none, because
 * the secondary then never calls the primary's API.
 */
export function tokenCarriesAddress(token: string): boolean {
  const claims = readActivationToken(token);
  return claims === undefined || claims.address !== '';
}

/** Why `token` cannot be sent with this API address of the primary, which may be empty. */
export function whyNoAddress(token: string, address: string): string | undefined {
  if (tokenCarriesAddress(token) || address !== '') return undefined;
  return "The token does not contain the primary's address. Enter its API address.";
}

function fromBase64Url(text: string): string {
  const base64 = text.replaceAll('-', '+').replaceAll('_', '/');
  return new TextDecoder().decode(Uint8Array.fromBase64(base64));
}
