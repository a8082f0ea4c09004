/** `provider=k8s`: the pods that are running and ready. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parseBool } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { fieldOf, itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { hostPortText } from '../../config/address.ts';
import {
  type ApiAccess,
  callKubernetes,
  inClusterAccess,
  inClusterServer,
  NOT_IN_A_POD,
  podsPath,
} from '../../outside/kubernetes/api.ts';
import { kubeconfigAccess } from '../../outside/kubernetes/kubeconfig.ts';
import type { Variables } from '../../outside/proxy.ts';
import { homeFolder } from '../../process/home-folder.ts';
import type { Query } from './auto-join.ts';
import { allPages } from './pages.ts';

/** The name or number of the port to join. go-discover has this name for Vault too. */
const PORT_ANNOTATION = 'consul.hashicorp.com/auto-join-port';
const PODS_PER_PAGE = 100;

export async function discoverPods(
  query: Query<'k8s'>,
  environment: Variables,
  signal: Signal,
): Promise<readonly string[]> {
  const access = await accessOf(query, environment);
  const path = podsPath(query.namespace || 'default');
  const selectors = { labelSelector: query.label_selector, fieldSelector: query.field_selector };
  const onHost = parseBool(query.host_network) === true;
  return allPages(async (position) => {
    const page = { limit: String(PODS_PER_PAGE), continue: position };
    const list = await callKubernetes(access, { path, query: { ...selectors, ...page } }, signal);
    const pods = itemsAt(list, 'items').filter(isReady);
    return {
      values: pods.map((pod) => addressOf(pod, onHost)),
      next: textAt(list, 'metadata', 'continue'),
    };
  });
}

/** A kubeconfig file if there is one, else the service account of this pod. */
async function accessOf({ kubeconfig }: Query<'k8s'>, environment: Variables): Promise<ApiAccess> {
  const listed = environment['KUBECONFIG']?.split(delimiter) ?? [];
  const paths =
    kubeconfig === '' ? [...listed, join(homeFolder(environment), '.kube', 'config')] : [kubeconfig];
  const path = paths.find((candidate) => existsSync(candidate));
  if (path !== undefined) return kubeconfigAccess(path);
  const server = inClusterServer(environment);
  if (server === undefined)
    throw new Fault(`there is no kubeconfig at ${paths.join(' or ')}, and ${NOT_IN_A_POD}`);
  return inClusterAccess(server);
}

/** A pod without the condition counts as ready. */
function isReady(pod: unknown): boolean {
  const ready = itemsAt(pod, 'status', 'conditions').find(
    (condition) => textAt(condition, 'type') === 'Ready',
  );
  return (
    textAt(pod, 'status', 'phase') === 'Running' &&
    (ready === undefined || textAt(ready, 'status') === 'True')
  );
}

/** '' for a pod without an address, or without the port that its annotation names. */
function addressOf(pod: unknown, onHost: boolean): string {
  const host = textAt(pod, 'status', onHost ? 'hostIP' : 'podIP');
  const annotation = textAt(pod, 'metadata', 'annotations', PORT_ANNOTATION);
  if (host === '' || annotation === '') return host;
  const named = itemsAt(pod, 'spec', 'containers')
    .flatMap((container) => itemsAt(container, 'ports'))
    .filter((port) => textAt(port, 'name') === annotation)
    .map((port) => fieldOf(port, onHost ? 'hostPort' : 'containerPort'))
    .find(Boolean);
  const port = Number(named ?? annotation);
  return Number.isInteger(port) && port > 0 && port <= 65_535 ? hostPortText({ host, port }) : '';
}
