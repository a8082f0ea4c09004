/** Vault's built-in Kubernetes secrets engine, against a real API server. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type AnyJson, callApi } from '../../../../tools/cluster/api.ts';
import { ADMIN_TOKEN } from '../../../../tools/cluster/kubernetes/api-server.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { insist, type Site } from '../../../../tools/cluster/site.ts';
import { ROOT } from '../../../../tools/layers.ts';
import { needPlugin } from '../../../../tools/need.ts';
import { blocksOf, looksLike } from '../../../acceptance/docs-guide.ts';
import { PODS, startKubernetes, VAULT } from '../../platforms/kube-apiserver.ts';
import type { SetUp } from '../migrant.ts';

export const kubernetes: SetUp = async (t, vault, directory) => {
  const binary = directory.add(needPlugin('vault-plugin-secrets-kubernetes'));
  const { server: address, caFile, folder, must } = await startKubernetes(t);
  await vault.must('POST', 'sys/mounts/k8s', { type: 'kubernetes' });
  await vault.must('POST', 'k8s/config', {
    kubernetes_host: address,
    kubernetes_ca_cert: readFileSync(caFile, 'utf8'),
    service_account_jwt: ADMIN_TOKEN,
    disable_local_ca_jwt: true,
  });
  await vault.must('POST', 'k8s/roles/viewer', {
    allowed_kubernetes_namespaces: VAULT,
    kubernetes_role_name: VAULT,
    token_default_ttl: '1h',
  });

  async function use(site: Site): Promise<AnyJson> {
    const lease = await insist(site, 'k8s/creds/viewer', { kubernetes_namespace: VAULT });
    const client = {
      address,
      caFile,
      headers: { authorization: `Bearer ${lease.data.service_account_token}` },
    };
    await until('the token may list pods', async () => (await callApi(client, 'GET', PODS)).status === 200);
    return lease;
  }
  const { lease_id, data } = await use(vault);
  const readAccount = () =>
    must('GET', `/api/v1/namespaces/${VAULT}/serviceaccounts/${data.service_account_name}`);
  return {
    use,
    async register({ node, rootToken }) {
      await must('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
      copyFileSync(caFile, join(folder, 'ca.crt'));
      writeFileSync(join(folder, 'token'), ADMIN_TOKEN);
      await followManual(folder, { ...node.clientEnv(rootToken), SHA256: binary.sha256, KUBE_HOST: address });
    },
    async revoke(site) {
      await readAccount();
      await insist(site, 'sys/leases/revoke', { lease_id, sync: true });
      await assert.rejects(readAccount, /NotFound/);
    },
  };
};

/** The manual's example registers the plugin, and uses a second mount of it. */
async function followManual(cwd: string, variables: Readonly<Record<string, string>>): Promise<void> {
  const blocks = blocksOf(readFileSync(join(ROOT, 'docs/plugins.md'), 'utf8'));
  const { script, output } = blocks.find((block) => block.script.includes('$KUBE_HOST')) ?? assert.fail();
  const env = { ...variables, PATH: `${join(ROOT, 'bin')}:${process.env['PATH']}` };
  const { stdout } = await promisify(execFile)('sh', ['-ec', script], { cwd, env });
  assert.ok(looksLike(output?.text ?? '', stdout), stdout);
}
