/** Exchanges an authorization code for tokens (RFC 6749, section 4.1.3), and fetches the user's UserInfo claims. */

import { isTransientStatus } from '@holdfast/api/retry';
import { objectOf } from '@holdfast/api/values';
import { toBase64, utf8 } from '../../../../base/bytes.ts';
import { Outage, statusFault } from '../../../../base/outage.ts';
import { type HttpReply, type OutboundRequest, redactedUrl } from '../../../../base/outside.ts';
import { Fault } from '../../../../base/refusal.ts';
import {
  documentIfAny,
  documentOf,
  type FetchContext,
  fetchSingleUse,
  fetchWithRetries,
} from '../../jose/fetch.ts';
import type { Claims } from '../../jose/signed-token.ts';
import type { Config } from '../config.ts';
import type { Discovery } from '../discovery.ts';
import { encodeForm } from './address.ts';
import type { StartedLogin } from './started.ts';

export type Exchanged = { readonly idToken: string; readonly accessToken: string };

/**
 * An error from the token endpoint. `mayBeTheProof` is true if the cause may be the client authentication method, so that the
 * other one is worth trying.
 */
type Refused = { readonly reason: string; readonly mayBeTheProof: boolean };

/** The timeout for UserInfo. Most logins can do without it. */
const USER_INFO_MS_MAX = 10_000;

/**
 * Exchanges the code for tokens. Throws Fault with the reason on failure.
 *
 * Discovery lists the authentication methods of all clients, and an issuer may allow this client only one. So if the first method
 * is refused, the secret is sent by the other, as Vault does.
 */
export async function exchange(
  external: FetchContext,
  config: Config,
  discovery: Discovery,
  login: StartedLogin,
  code: string,
): Promise<Exchanged> {
  const { clientProofs } = discovery;
  const onlyInForm =
    clientProofs.includes('client_secret_post') && !clientProofs.includes('client_secret_basic');
  const grant = {
    grant_type: 'authorization_code',
    code,
    redirect_uri: login.redirectUri,
    code_verifier: login.verifier,
  };
  const reasons = new Set<string>();
  for (const inForm of onlyInForm ? [true, false] : [false, true]) {
    const reply = await fetchSingleUse(external, tokenRequest(config, discovery, grant, inForm));
    const response = tokensIn(reply);
    if ('idToken' in response) return response;
    if (isTransientStatus(reply.status)) throw new Outage(`the issuer returned ${response.reason}`);
    reasons.add(response.reason);
    if (!response.mayBeTheProof) break;
  }
  throw new Fault(`the issuer returned ${[...reasons].join(', then with ')}`);
}

function tokenRequest(
  { clientId, clientSecret }: Config,
  discovery: Discovery,
  grant: Readonly<Record<string, string>>,
  inForm: boolean,
): OutboundRequest {
  return {
    method: 'POST',
    url: discovery.tokenEndpoint,
    hasSecretBody: inForm,
    caPem: discovery.keys.caPem,
    headers: {
      'content-type': 'application/x-www-form-urlencoded',
      ...(!inForm && {
        authorization: `Basic ${toBase64(utf8(`${encoded(clientId)}:${encoded(clientSecret)}`))}`,
      }),
    },
    body: encodeForm({ ...grant, ...(inForm && { client_id: clientId, client_secret: clientSecret }) }),
  };
}

/** Parses the token response. Throws Fault for a success without the token. */
function tokensIn(reply: HttpReply): Exchanged | Refused {
  const {
    id_token: idToken,
    access_token: accessToken,
    error,
    error_description: description,
  } = objectOf(reply.status === 200 ? documentOf(reply) : documentIfAny(reply));
  if (reply.status !== 200 || typeof error === 'string') {
    const details = [error, description].filter((part) => typeof part === 'string').join(': ');
    return {
      reason: `status ${reply.status}${details && ` and ${details.slice(0, 500)}`}`,
      mayBeTheProof: reply.status < 500 && error !== 'invalid_grant',
    };
  }
  if (typeof idToken !== 'string') throw new Fault('id_token is missing from auth code exchange');
  return { idToken, accessToken: typeof accessToken === 'string' ? accessToken : '' };
}

/** Form-encodes a client credential (RFC 6749, section 2.3.1). */
function encoded(text: string): string {
  return encodeForm({ x: text }).slice(2);
}

/** Fetches the user's UserInfo claims. Throws Fault with the reason on failure. */
export async function userInfo(
  external: FetchContext,
  { userinfoEndpoint, keys }: Discovery,
  accessToken: string,
  subject: unknown,
): Promise<Claims> {
  const reply = await fetchWithRetries(
    external,
    {
      method: 'GET',
      url: userinfoEndpoint,
      caPem: keys.caPem,
      headers: { authorization: `Bearer ${accessToken}` },
    },
    USER_INFO_MS_MAX,
  );
  if (reply.status !== 200)
    throw statusFault(reply.status, `status ${reply.status} from ${redactedUrl(userinfoEndpoint)}`);
  const claims = objectOf(documentOf(reply));
  if (claims['sub'] !== subject) throw new Fault('the response is for another subject');
  return claims;
}
