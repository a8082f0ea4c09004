/** The API server of Kubernetes on its etcd, with RBAC. There is no kubelet, so the test sets the status of each pod. */
import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { needEtcd, needKubeApiserver, needPrograms } from '../../../tools/need.ts';

/** The namespace, and the service account in it. */
export const VAULT = 'vault';
export const PODS: string = `/api/v1/namespaces/${VAULT}/pods`;
const RBAC = `/apis/rbac.authorization.k8s.io/v1/namespaces/${VAULT}`;
export const ADMIN_TOKEN = 'admin-token';

export type Kubernetes = Awaited<ReturnType<typeof startKubernetes>>;

/** `enter` runs a program in the network namespace that has `host`. */
export async function startKubernetes(t: Cleanup, host = '127.0.0.1', enter: readonly string[] = []) {
  needPrograms('curl');
  const workspace = new Workspace(t, 'kubernetes');
  const { folder } = workspace;
  const { caFile, certFile, keyFile } = await writeTlsFiles(folder, { hosts: [host] });
  const [port, etcdPort, peerPort] = [await freePort(), await freePort(), await freePort()];
  const etcdUrl = `http://127.0.0.1:${etcdPort}`;
  const server = `https://${host}:${port}`;
  writeFileSync(join(folder, 'tokens.csv'), `${ADMIN_TOKEN},admin,1,system:masters\n`);
  const etcd = new Daemon(workspace, [
    ...[...enter, needEtcd(), `--data-dir=${folder}/etcd`, `--listen-peer-urls=http://127.0.0.1:${peerPort}`],
    ...[`--listen-client-urls=${etcdUrl}`, `--advertise-client-urls=${etcdUrl}`],
  ]);
  const apiServer = new Daemon(workspace, [
    ...[...enter, needKubeApiserver(), `--etcd-servers=${etcdUrl}`, '--endpoint-reconciler-type=none'],
    ...[`--bind-address=${host}`, `--advertise-address=${host}`, `--secure-port=${port}`],
    ...[`--tls-cert-file=${certFile}`, `--tls-private-key-file=${keyFile}`, `--client-ca-file=${caFile}`],
    ...[
      '--authorization-mode=RBAC',
      `--token-auth-file=${folder}/tokens.csv`,
      `--service-account-issuer=${server}`,
    ],
    ...[`--service-account-key-file=${certFile}`, `--service-account-signing-key-file=${keyFile}`],
    '--service-cluster-ip-range=10.96.0.0/24',
  ]);

  /** Sends a request as the administrator. Throws unless it succeeds. */
  async function must(method: string, path: string, body?: object): Promise<AnyJson> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const [program = '', ...args] = [
      ...[
        ...enter,
        'curl',
        '--silent',
        '--fail-with-body',
        '--noproxy',
        '*',
        '--cacert',
        caFile,
        '--request',
        method,
      ],
      ...['--header', `Authorization: Bearer ${ADMIN_TOKEN}`, '--header', `Content-Type: ${type}`],
      ...[...(body === undefined ? [] : ['--data', JSON.stringify(body)]), `${server}${path}`],
    ];
    const { stdout } = await promisify(execFile)(program, args).catch((error) => {
      throw new Error(`${method} ${path}: ${error.stdout}`);
    });
    return stdout === 'ok' ? {} : JSON.parse(stdout);
  }

  const start = () => apiServer.start(() => must('GET', '/readyz'));
  await etcd.start(async () => /ready to serve client requests/.test(etcd.output));
  await start();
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
    ...{ server, folder, caFile, must, tokenOf, start },
    stop: () => apiServer.kill(),
    /** What Kubernetes sets in each pod. */
    variables: { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: String(port) },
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
