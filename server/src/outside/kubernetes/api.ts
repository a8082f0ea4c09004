/** The API server of a Kubernetes cluster, as a pod or a kubeconfig file reaches it. */
import { withoutTrailingSlashes } from '@holdfast/api/text';
import type { Signal } from '@holdfast/core/base/env';
import { statusFault } from '@holdfast/core/base/outage';
import { Fault } from '@holdfast/core/base/refusal';
import { hostPortText } from '../../config/address.ts';
import { callConfigured, jsonObjectOf, quoted } from '../configured.ts';
import { POD_FOLDER, readPodFiles } from '../pod-files.ts';
import type { Variables } from '../proxy.ts';
import type { Trust } from '../trust.ts';

export type ApiAccess = {
  /** May end in a path prefix, as behind Rancher. */
  readonly server: string;
  readonly authorization: string | undefined;
  readonly tls: Trust | undefined;
};

export type ApiRequest = {
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  /** A JSON merge patch, which is sent once. Without one the request is a GET. */
  readonly patch?: object;
};

/** The size limit of a response, which fits a page of pods. */
const REPLY_BYTES_MAX = 16 * 1024 * 1024;

export const NOT_IN_A_POD = 'KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set';

/** The address that Kubernetes gives to each pod; undefined outside of one. */
export function inClusterServer(environment: Variables): string | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment;
  return host && port ? `https://${hostPortText({ host, port: Number(port) })}` : undefined;
}

/**
 * Reads the pod's service account token and CA. Call it for each request, because Kubernetes rotates the token. Throws Fault when
 * the service account is not mounted.
 */
export async function inClusterAccess(server: string, folder = POD_FOLDER): Promise<ApiAccess> {
  const { caPem, token } = await readPodFiles(folder);
  if (caPem === undefined || token === undefined) {
    throw new Fault(`cannot read token and ca.crt in ${folder}: mount the service account token`);
  }
  return { server, authorization: `Bearer ${token.trim()}`, tls: { ca: caPem } };
}

/** Calls the API server and returns its object. Throws Fault with the server's reason for a refusal. */
export async function callKubernetes(
  { server, authorization, tls }: ApiAccess,
  { path, query, patch }: ApiRequest,
  signal: Signal,
): Promise<Readonly<Record<string, unknown>>> {
  const url = URL.parse(`${withoutTrailingSlashes(server)}${path}?${new URLSearchParams(query)}`);
  if (url === null) throw new Fault('the address of the Kubernetes API server is not a URL');
  const headers = {
    accept: 'application/json',
    ...(authorization && { authorization }),
    ...(patch && { 'content-type': 'application/merge-patch+json' }),
  };
  const body = patch && JSON.stringify(patch);
  const method = patch === undefined ? 'GET' : 'PATCH';
  const reply = await callConfigured(
    {
      method,
      url,
      headers,
      body,
      tls,
      replyBytesMax: REPLY_BYTES_MAX,
      isRetriedByCaller: patch !== undefined,
    },
    signal,
  );
  const json = jsonObjectOf(reply.body);
  if (reply.status === 200) return json;
  throw statusFault(
    reply.status,
    `the Kubernetes API server returned status ${reply.status}: ${quoted(json['message'])}`,
  );
}

export function podsPath(namespace: string): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`;
}
