/** Access tokens from Google's library. Its requests go through our HTTP client, for the server's proxy rules and CAs. */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { Outage, statusFault } from '@holdfast/core/base/outage';
import type { GoogleToken } from '@holdfast/core/base/outside';
import { textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { type AuthClient, Compute, GoogleAuth, gaxios, JWT } from 'google-auth-library';
import { homeFolder } from '../../process/home-folder.ts';
import { callConfigured, jsonObjectOf, quoted } from '../configured.ts';
import type { Variables } from '../proxy.ts';

/** The content of a credential file. Undefined means the service account of this machine. */
type Credentials = Readonly<Record<string, unknown>> | undefined;

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
/** The library always uses this URL and ignores `token_uri`. Google's other libraries follow the file. */
const LIBRARY_TOKEN_URL = 'https://oauth2.googleapis.com/token';

/** Creates Google's auth client, which caches its token until shortly before it expires. */
export async function googleAuthClient(
  credentials: Credentials,
  asked?: readonly string[],
): Promise<AuthClient> {
  const scopes = [...(asked ?? SCOPES)];
  // The library asks the metadata service through this shared instance.
  gaxios.instance.defaults.fetchImplementation = fetchWith(LIBRARY_TOKEN_URL);
  if (credentials === undefined) return new Compute(asked && { scopes });
  const tokenUrl = textAt(credentials, 'token_uri') || LIBRARY_TOKEN_URL;
  const transporterOptions = { fetchImplementation: fetchWith(tokenUrl) };
  const auth = new GoogleAuth({ scopes, clientOptions: { transporterOptions } });
  // The option `credentials` would print a warning about files from untrusted sources. This one is the operator's.
  auth.jsonContent = credentials;
  const client = await auth.getClient();
  if (client instanceof JWT) {
    client.scopes = scopes;
    client.additionalClaims = { aud: tokenUrl };
  }
  return client;
}

/** Loads the credentials in `file`, or else Application Default Credentials. Throws Fault. */
export async function defaultCredentials(environment: Variables, file = ''): Promise<Credentials> {
  const ofGcloud = join(homeFolder(environment), '.config/gcloud/application_default_credentials.json');
  const path = file || environment['GOOGLE_APPLICATION_CREDENTIALS'] || (existsSync(ofGcloud) && ofGcloud);
  if (!path) return undefined;
  // The seal also accepts the JSON itself in place of a path. No error message may quote it.
  const isInline = path.trimStart().startsWith('{');
  const bytes = isInline
    ? Buffer.from(path)
    : await readFile(path).catch((error: NodeJS.ErrnoException) => {
        throw new Fault(`could not read the Google credential file: ${error.code}`);
      });
  const json = jsonObjectOf(bytes);
  if (textAt(json, 'type') === '')
    throw new Fault(`${isInline ? 'the JSON' : path} is not a Google credential file`);
  return json;
}

/** Gets an access token. Throws Fault. */
export async function googleToken(
  credentials: Credentials,
  scopes?: readonly string[],
): Promise<GoogleToken> {
  try {
    const client = await googleAuthClient(credentials, scopes);
    const { token } = await client.getAccessToken();
    return { token: token ?? '', expiresAt: client.credentials.expiry_date ?? 0 };
  } catch (error) {
    const message = `could not get a Google access token: ${quoted(messageOf(error))}`;
    const status = error instanceof gaxios.GaxiosError ? error.status : undefined;
    throw status === undefined ? new Outage(message) : statusFault(status, message);
  }
}

function fetchWith(tokenUrl: string): typeof fetch {
  return async (address, options = {}) => {
    const request = new Request(address, { method: 'GET', ...options });
    const reply = await callConfigured({
      method: request.method,
      url: new URL(request.url === LIBRARY_TOKEN_URL ? tokenUrl : request.url),
      headers: Object.fromEntries(request.headers),
      body: request.body === null ? undefined : await request.bytes(),
      isRetriedByCaller: true,
    });
    return new Response(reply.body.length === 0 ? null : Buffer.from(reply.body), reply);
  };
}
