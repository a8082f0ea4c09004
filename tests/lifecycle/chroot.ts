/** Each node has a second listener with `chroot_namespace`. In every role it serves that namespace or nothing. */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import type { ClusterNode } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import type { Deployment } from './deployment.ts';

const NAMESPACE = 'confined';
/** The root namespace has another policy of this name. */
const POLICY = 'sys/policies/acl/admin';
const TEXT = 'path "inside" { capabilities = ["read"] }';

/** Returns its address. */
export async function addChrootListener({ configFile, host, tls }: ClusterNode): Promise<string> {
  const address = `${host}:${await freePort()}`;
  const stanza = `listener "tcp" {
  address          = "${address}"
  cluster_address  = "${host}:${await freePort()}"
  tls_cert_file    = "${tls.certFile}"
  tls_key_file     = "${tls.keyFile}"
  chroot_namespace = "${NAMESPACE}"
}
`;
  appendFileSync(configFile, stanza);
  return `https://${address}`;
}

export async function setUpChroot({ primary }: Deployment): Promise<void> {
  const server = await primary.active();
  if (server.chrootAddress === undefined) return;
  await server.must('POST', `sys/namespaces/${NAMESPACE}`, {});
  await server.must('PUT', `${NAMESPACE}/${POLICY}`, { policy: TEXT });
}

export async function checkChroot(deployment: Deployment): Promise<void> {
  for (const cluster of deployment.running()) {
    for (const server of cluster.servers) {
      const { chrootAddress: address, node } = server;
      if (address === undefined) continue;
      const options = { address, headers: { 'x-vault-namespace': 'root' } };
      const { status, text } = await server.insist('GET', 'sys/replication/dr/status', undefined, options);
      assert.ok(status >= 400, `${node.name} serves the root namespace in its chroot: ${text}`);
      if (cluster === deployment.other) continue;
      const { data } = await server.must('GET', POLICY, undefined, options);
      assert.equal(data.policy, TEXT, `${node.name} reads outside its chroot`);
    }
  }
}
