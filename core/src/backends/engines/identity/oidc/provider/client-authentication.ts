/** Authenticates the client at the token endpoint (RFC 6749, 2.3.1). */
import type { identityOidcProviderToken } from '@holdfast/api/endpoints/identity-oidc-provider';
import { equalConstantTime, fromBase64, text, utf8 } from '../../../../../base/bytes.ts';
import type { Context } from '../../../../../model/logical/context.ts';
import { type Client, clientById } from './entries.ts';
import { OAuthError, required } from './oauth-error.ts';

type Credentials = readonly [id: string | undefined, secret: string | undefined];

/** HTTP Basic wins over the body, as in Vault. A public client is only identified: PKCE proves that the code is its own. */
export async function authenticatedClient({
  tx,
  env: { crypto },
  request,
  fields,
}: Context<typeof identityOidcProviderToken>): Promise<Client> {
  const [id, secret = ''] = parseBasic(request.basicCredentials) ?? [fields.client_id, fields.client_secret];
  const client = await clientById(tx, required('client_id', id));
  // Hashes have one length, so the time of the comparison says nothing about the secret.
  const matches = (own: string) => equalConstantTime(crypto.sha256(utf8(own)), crypto.sha256(utf8(secret)));
  if (client === undefined || (client.secret !== undefined && !matches(client.secret)))
    throw new OAuthError('invalid_client', 'client failed to authenticate');
  return client;
}

/** Both halves are form-encoded, and some libraries encode even "_". Undefined for a malformed header. */
function parseBasic(encoded: string | undefined): Credentials | undefined {
  const bytes = encoded === undefined ? undefined : fromBase64(encoded);
  if (bytes === undefined) return undefined;
  try {
    const pair = text(bytes);
    const at = pair.indexOf(':');
    if (at < 0) return undefined;
    return [decodeURIComponent(pair.slice(0, at)), decodeURIComponent(pair.slice(at + 1))];
  } catch {
    // Invalid UTF-8, or a broken escape.
    return undefined;
  }
}
