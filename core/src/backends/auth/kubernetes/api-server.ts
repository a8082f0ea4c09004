/** Requests to the Kubernetes API server: token reviews, namespace labels and service account annotations. */

import { objectOf } from '@holdfast/api/values';
import { statusFault } from '../../../base/outage.ts';
import { Fault } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { baseUrl } from '../jose/base-url.ts';
import { documentOf, fetchWithRetries } from '../jose/fetch.ts';
import { certificatesIn } from '../jose/pem.ts';
import type { ServiceAccount } from './account.ts';
import type { Config } from './config.ts';

export type ApiServer = {
  readonly url: string;
  readonly caPem: string;
  /** This server's own token; '' if it has none. Secret. */
  readonly ownToken: string;
};

type JsonFields = Readonly<Record<string, unknown>>;

/** Returns the configured API server, with defaults from this server's pod. */
export async function apiServerOf(
  config: Config,
  { outside, instance }: ExternalContext,
): Promise<ApiServer> {
  const { host, caCert, reviewerJwt, disableLocal } = config;
  const ownCa = certificatesIn(instance, caCert);
  const pod = disableLocal || (ownCa && reviewerJwt) ? undefined : await outside.podFiles();
  const bare = baseUrl(host);
  return {
    url: /^https?:\/\//i.test(bare) ? bare : `https://${bare}`,
    caPem: ownCa ?? certificatesIn(instance, pod?.caPem ?? '') ?? '',
    ownToken: reviewerJwt || (pod?.token ?? '').trim(),
  };
}

/** The result of a TokenReview. "taken" means that the API server accepted the token. */
export type Review =
  | { readonly kind: 'taken'; readonly groups: readonly string[] }
  | { readonly kind: 'rejected'; readonly reason: string };

/** Reviews a token: whether Kubernetes accepts it for `account`, and with which groups. Throws Fault if there is no response. */
export async function reviewOf(
  external: ExternalContext,
  server: ApiServer,
  jwt: string,
  account: ServiceAccount,
  audiences: readonly string[],
): Promise<Review> {
  const review = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token: jwt, ...(audiences.length > 0 && { audiences }) },
  };
  const path = '/apis/authentication.k8s.io/v1/tokenreviews';
  const status = objectOf((await callApi(external, server, jwt, path, review))['status']);
  if (typeof status['error'] === 'string' && status['error'] !== '') return rejected(status['error']);
  if (status['authenticated'] !== true) return rejected('service account jwt not valid');
  const valid = new Set(Array.isArray(status['audiences']) ? status['audiences'] : []);
  // An API server that does not support audiences responds without them.
  if (audiences.length > 0 && !audiences.some((audience) => valid.has(audience))) {
    return rejected('the API server does not confirm the audience');
  }
  const { username, uid, groups } = objectOf(status['user']);
  const { name, namespace } = account;
  if (username !== `system:serviceaccount:${namespace}:${name}` || uid !== account.uid) {
    return rejected('the API server names another service account');
  }
  const named = Array.isArray(groups) ? groups : [];
  return { kind: 'taken', groups: named.filter((group) => typeof group === 'string' && group !== '') };
}

function rejected(reason: string): Review {
  return { kind: 'rejected', reason };
}

/** Fetches a namespace's labels. Throws Fault if there is no response. */
export async function labelsOfNamespace(
  external: ExternalContext,
  server: ApiServer,
  namespace: string,
): Promise<JsonFields> {
  if (server.ownToken === '')
    throw new Fault('token_reviewer_jwt is missing, which namespace selectors need');
  const path = `/api/v1/namespaces/${namespace}`;
  return objectOf(objectOf((await callApi(external, server, '', path))['metadata'])['labels']);
}

/** Fetches a service account's annotations. Throws Fault if there is no response. */
export async function annotationsOf(
  external: ExternalContext,
  server: ApiServer,
  jwt: string,
  { namespace, name }: ServiceAccount,
): Promise<JsonFields> {
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}`;
  return objectOf(objectOf((await callApi(external, server, jwt, path))['metadata'])['annotations']);
}

async function callApi(
  external: ExternalContext,
  server: ApiServer,
  jwt: string,
  path: string,
  body?: JsonFields,
): Promise<JsonFields> {
  const reply = await fetchWithRetries(external, {
    method: body === undefined ? 'GET' : 'POST',
    url: server.url + path,
    caPem: server.caPem,
    headers: { authorization: `Bearer ${server.ownToken || jwt}`, 'content-type': 'application/json' },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  if (reply.status < 200 || reply.status > 299) {
    throw statusFault(reply.status, `the API server returned status ${reply.status} for ${path}`);
  }
  return objectOf(documentOf(reply));
}
