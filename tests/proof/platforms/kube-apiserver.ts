/** An API server without a kubelet, for tests that set the status of each pod, or stop the API server. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { startApiServer } from '../../../tools/cluster/kubernetes/api-server.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';

/** The namespace, and the service account in it. */
export const VAULT = 'vault';
export const PODS: string = `/api/v1/namespaces/${VAULT}/pods`;
const RBAC = `/apis/rbac.authorization.k8s.io/v1/namespaces/${VAULT}`;

export type Kubernetes = Awaited<ReturnType<typeof startKubernetes>>;

export async function startKubernetes(t: Cleanup) {
  const api = await startApiServer(new Workspace(t, 'kubernetes'));
  const { must, caFile } = api;
  const { hostname, port } = new URL(api.server);
  const metadata = { name: VAULT };
  await must('POST', '/api/v1/namespaces', { metadata });
  for (const name of [VAULT, 'default']) {
    await must('POST', `/api/v1/namespaces/${VAULT}/serviceaccounts`, { metadata: { name } });
  }
  // No more than is needed. The role of the Helm chart has these verbs among others.
  await must('POST', `${RBAC}/roles`, {
    metadata,
    rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['list', 'patch'] }],
  });
  await must('POST', `${RBAC}/rolebindings`, {
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: VAULT },
    subjects: [
      { kind: 'ServiceAccount', name: VAULT, namespace: VAULT },
      // The certificate in `folder`.
      { kind: 'User', name: 'localhost' },
    ],
  });

  async function tokenOf(account: string): Promise<string> {
    const path = `/api/v1/namespaces/${VAULT}/serviceaccounts/${account}/token`;
    return (await must('POST', path, { spec: {} })).status.token;
  }

  return {
    ...api,
    tokenOf,
    /** What Kubernetes sets in each pod. */
    variables: { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port },
    /** Fills the folder that is mounted into a pod. */
    async layAccount(target: string, account = VAULT): Promise<void> {
      mkdirSync(target, { recursive: true });
      copyFileSync(caFile, join(target, 'ca.crt'));
      writeFileSync(join(target, 'token'), await tokenOf(account));
    },
    async addPod(
      metadata: { readonly name: string } & AnyJson,
      status: object = {},
      ports: readonly object[] = [],
    ) {
      await must('POST', PODS, {
        metadata,
        spec: { containers: [{ name: VAULT, image: 'holdfast', ports }] },
      });
      await must('PATCH', `${PODS}/${metadata.name}/status`, { status });
    },
    labelsOf: async (name: string): Promise<Readonly<Record<string, string>>> =>
      (await must('GET', `${PODS}/${name}`)).metadata.labels ?? {},
  };
}
