/** Access tokens from Azure's library. Its requests go through our HTTP client, for the server's proxy rules and CAs. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { readFile } from 'node:fs/promises';
import { createHttpHeaders } from '@azure/core-rest-pipeline';
import {
  ClientCertificateCredential,
  ClientSecretCredential,
  ManagedIdentityCredential,
  type TokenCredential,
  type TokenCredentialOptions,
  WorkloadIdentityCredential,
} from '@azure/identity';
import { messageOf } from '@holdfast/api/values';
import { SEQUENCE } from '@holdfast/core/base/der';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { callConfigured, quoted } from '../../outside/configured.ts';
import { kindOfStatus } from '../http.ts';
import type { AzureConfig } from './settings.ts';

type Access = Pick<AzureConfig, 'identity' | 'authorityHost' | 'scope'>;
type HttpClient = NonNullable<TokenCredentialOptions['httpClient']>;

/** `outage` is why the last request got no usable response. The library's own errors leave that out. */
type Login = { readonly signal?: AbortSignal; outage?: string | undefined };

/** The state of the current login. It is per async context, because seals and `auto_join` may log in at the same time. */
const logins = new AsyncLocalStorage<Login>();

/**
 * The HTTP client for Azure's library. All seals share it, because the library keeps the first client of a managed identity for
 * the whole process.
 */
const httpClient: HttpClient = {
  async sendRequest(request) {
    const login = logins.getStore() ?? {};
    const url = new URL(request.url);
    const body = typeof request.body === 'string' ? request.body : undefined;
    const outgoing = { method: request.method, url, headers: request.headers.toJSON(), body };
    const reply = await callConfigured(outgoing, login.signal).catch((error: unknown) => {
      login.outage = messageOf(error);
      throw error;
    });
    const isOutage = reply.status !== 200 && kindOfStatus(reply.status) === 'unreachable';
    login.outage = isOutage ? `${url.host} returned status ${reply.status}` : undefined;
    const headers = createHttpHeaders(reply.headers);
    return { request, status: reply.status, headers, bodyAsText: new TextDecoder().decode(reply.body) };
  },
};

/** Returns a function that gets an access token. It caches the token until shortly before it expires, and throws SealError. */
export function azureTokens(config: Access): (signal: AbortSignal) => Promise<string> {
  let credential: TokenCredential | undefined;
  return async (abortSignal) => {
    const login: Login = { signal: abortSignal };
    try {
      credential ??= credentialOf(config);
      const token = await logins.run(
        login,
        (from) => from.getToken(config.scope, { abortSignal }),
        credential,
      );
      if (token === null) throw new Error('no token was issued');
      return token.token;
    } catch (error) {
      const what = `could not get an Azure access token with the ${IDENTITIES[config.identity.kind]}`;
      throw new SealError(
        login.outage === undefined ? 'denied' : 'unreachable',
        `${what}: ${quoted(login.outage ?? messageOf(error))}`,
      );
    }
  };
}

/** A certificate file as PEM. Only a PKCS#12 file loads the libraries for that format. */
export async function pemOf(file: Buffer, password: string): Promise<string> {
  if (file[0] !== SEQUENCE || file.includes('-----BEGIN')) return file.toString();
  const { pemOfPkcs12 } = await import('./pkcs12.ts');
  return pemOfPkcs12(file, password);
}

const IDENTITIES = {
  secret: 'client secret',
  certificate: 'client certificate',
  workload: 'workload identity',
  managed: 'managed identity ("client_secret" is not set)',
} as const;

function credentialOf({ identity, authorityHost }: Access): TokenCredential {
  // Instance discovery would ask the public cloud, which a private network may not reach. Our client retries.
  const options = {
    httpClient,
    authorityHost,
    disableInstanceDiscovery: true,
    retryOptions: { maxRetries: 0 },
  };
  switch (identity.kind) {
    case 'secret':
      return new ClientSecretCredential(identity.tenantId, identity.clientId, identity.secret, options);
    case 'certificate': {
      const { tenantId, clientId, path, password } = identity;
      return followingFile(path, async (file) => {
        const source = {
          certificate: await pemOf(file, password ?? ''),
          ...(password && { certificatePassword: password }),
        };
        return new ClientCertificateCredential(tenantId, clientId, source, options);
      });
    }
    case 'workload': {
      const { tenantId, clientId, tokenFile } = identity;
      return new WorkloadIdentityCredential({ ...options, tenantId, clientId, tokenFilePath: tokenFile });
    }
    case 'managed':
      return new ManagedIdentityCredential({
        ...options,
        ...(identity.clientId && { clientId: identity.clientId }),
      });
  }
}

/** A credential that is recreated when its file changes, so that a renewed certificate takes effect without a restart. */
function followingFile(path: string, create: (file: Buffer) => Promise<TokenCredential>): TokenCredential {
  let last: { readonly file: Buffer; readonly credential: TokenCredential } | undefined;
  return {
    async getToken(scopes, options) {
      const file = await readFile(path);
      if (!last?.file.equals(file)) last = { file, credential: await create(file) };
      return last.credential.getToken(scopes, options);
    },
  };
}
