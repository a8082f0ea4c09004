/** Access tokens from Google's library. Its requests go through our HTTP client, for the server's proxy rules and CAs. */

import { textAt } from '@holdfast/core/base/parsed';
import { type AuthClient, Compute, GoogleAuth, gaxios, JWT } from 'google-auth-library';
import { askConfigured } from '../../outside/configured.ts';
import type { GcpConfig } from './settings.ts';

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
/** The library asks here whatever `token_uri` says. Google's other libraries obey the file. */
const LIBRARY_TOKEN_URL = 'https://oauth2.googleapis.com/token';

/** It caches its token until shortly before that expires. */
export async function googleAuthClient(credentials: GcpConfig['credentials']): Promise<AuthClient> {
  // The library asks the metadata service through this shared instance.
  gaxios.instance.defaults.fetchImplementation = fetchWith(LIBRARY_TOKEN_URL);
  if (credentials === undefined) return new Compute();
  const tokenUrl = textAt(credentials, 'token_uri') || LIBRARY_TOKEN_URL;
  const transporterOptions = { fetchImplementation: fetchWith(tokenUrl) };
  const auth = new GoogleAuth({ scopes: SCOPES, clientOptions: { transporterOptions } });
  // The option `credentials` would print a warning about files from untrusted sources. This one is the operator's.
  auth.jsonContent = credentials;
  const client = await auth.getClient();
  if (client instanceof JWT) {
    client.scopes = SCOPES;
    client.additionalClaims = { aud: tokenUrl };
  }
  return client;
}

function fetchWith(tokenUrl: string): typeof fetch {
  return async (address, options = {}) => {
    const request = new Request(address, { method: 'GET', ...options });
    const reply = await askConfigured({
      method: request.method,
      url: new URL(request.url === LIBRARY_TOKEN_URL ? tokenUrl : request.url),
      headers: Object.fromEntries(request.headers),
      body: request.body === null ? undefined : await request.bytes(),
      isRetriedByCaller: true,
    });
    return new Response(reply.body.length === 0 ? null : Buffer.from(reply.body), reply);
  };
}
