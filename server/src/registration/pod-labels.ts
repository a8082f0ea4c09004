/** `service_registration "kubernetes"`: Vault's labels on the pod of this server, by which services select it. */
import type { Signal } from '@holdfast/core/base/env';
import type { PodConfig } from '../config/registration-stanza.ts';
import { callKubernetes, inClusterAccess, podsPath } from '../outside/kubernetes/api.ts';
import { NOT_SERVING, type Registry, type ServiceState } from './registry.ts';

export const EMPTY_LABEL = 'holdfast-empty';

/** Restores labels that something else has changed. A patch that changes nothing is not stored. */
const REFRESH_MS = 60_000;

/** Returns a registry that publishes the node's state as pod labels. `version` is the Vault API level, as in sys/health. */
export function podLabels(
  { server, namespace, podName }: PodConfig,
  version: string,
  podFolder?: string,
): Registry {
  const path = `${podsPath(namespace)}/${encodeURIComponent(podName)}`;
  const publish = async (state: ServiceState, signal: Signal): Promise<void> => {
    const labels = {
      [EMPTY_LABEL]: String(state.empty === true),
      'vault-active': String(state.active),
      'vault-initialized': String(state.initialized),
      'vault-perf-standby': String(state.performanceStandby),
      'vault-sealed': String(state.sealed),
      // A label cannot hold the "+" of a version.
      'vault-version': version.replace(/[^\w.-]/g, '-'),
    };
    await callKubernetes(
      await inClusterAccess(server, podFolder),
      { path, patch: { metadata: { labels } } },
      signal,
    );
  };
  return {
    entry: `pod ${namespace}/${podName}`,
    refreshMs: REFRESH_MS,
    publish,
    refresh: publish,
    withdraw: (signal) => publish(NOT_SERVING, signal),
  };
}
