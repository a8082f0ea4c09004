/** The API server of Kubernetes on its etcd, with RBAC. */
import { join } from 'node:path';
import { needEtcd, needKubernetes } from '../../need.ts';
import { type Answer, type AnyJson, callApi, keptAlive } from '../api.ts';
import { writeTlsFiles } from '../certificates.ts';
import { Daemon } from '../daemon.ts';
import { freePort } from '../ports.ts';
import type { Workspace } from '../workspace.ts';

export const ADMIN_TOKEN = 'admin-token';
export const CLUSTER_IPS = '10.96.0.0/16';
/** Those of the service `kubernetes`. */
const SERVICE_NAMES = ['10.96.0.1', 'kubernetes.default.svc'];

export type ApiServer = Awaited<ReturnType<typeof startApiServer>>;

/** Listens on loopback, or on `node`, whose `enter` runs a program in its network namespace. */
export async function startApiServer(
  workspace: Workspace,
  node?: { readonly address: string; readonly enter: readonly string[] },
) {
  const { address: host = '127.0.0.1', enter = [] } = node ?? {};
  const { folder } = workspace;
  const { caFile, certFile, keyFile } = await writeTlsFiles(folder, { hosts: [host, ...SERVICE_NAMES] });
  const [port, etcdPort, peerPort] = [await freePort(), await freePort(), await freePort()];
  const etcdUrl = `http://127.0.0.1:${etcdPort}`;
  const server = `https://${host}:${port}`;
  const etcd = new Daemon(workspace, [
    ...[...enter, needEtcd(), `--data-dir=${folder}/etcd`, '--unsafe-no-fsync'],
    ...[`--listen-client-urls=${etcdUrl}`, `--advertise-client-urls=${etcdUrl}`],
    `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
  ]);
  const apiServer = new Daemon(workspace, [
    ...[...enter, join(needKubernetes(), 'kube-apiserver'), `--etcd-servers=${etcdUrl}`],
    ...[`--bind-address=${host}`, `--advertise-address=${host}`, `--secure-port=${port}`],
    ...[`--tls-cert-file=${certFile}`, `--tls-private-key-file=${keyFile}`, `--client-ca-file=${caFile}`],
    ...[`--kubelet-client-certificate=${certFile}`, `--kubelet-client-key=${keyFile}`],
    ...[`--service-account-key-file=${certFile}`, `--service-account-signing-key-file=${keyFile}`],
    ...[`--service-account-issuer=${server}`, `--service-cluster-ip-range=${CLUSTER_IPS}`],
    ...['--authorization-mode=RBAC', '--kubelet-preferred-address-types=InternalIP'],
    `--token-auth-file=${workspace.write('tokens.csv', `${ADMIN_TOKEN},admin,1,system:masters\n`)}`,
    // No service can have a loopback address as its endpoint.
    ...(node ? [] : ['--endpoint-reconciler-type=none']),
  ]);
  const agent = keptAlive(caFile);
  workspace.after(async () => agent.destroy());

  /** Sends a request as the administrator. */
  function call(method: string, path: string, body?: object): Promise<Answer> {
    const headers = {
      authorization: `Bearer ${ADMIN_TOKEN}`,
      ...(method === 'PATCH' && { 'content-type': 'application/merge-patch+json' }),
    };
    return callApi({ address: server, caFile, agent, headers }, method, path, body);
  }

  /** Like `call`, and throws unless it succeeds. */
  async function must(method: string, path: string, body?: object): Promise<AnyJson> {
    const { status, text, json } = await call(method, path, body);
    if (status >= 300) throw new Error(`${method} ${path}: ${text}`);
    return json;
  }

  const start = () => apiServer.start(() => must('GET', '/readyz'));
  await etcd.start(async () => /ready to serve client requests/.test(etcd.output));
  await start();
  return { server, folder, caFile, call, must, start, stop: () => apiServer.kill() };
}
