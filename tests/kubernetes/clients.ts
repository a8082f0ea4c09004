/** Applications in pods, which log in with their service account at the public address. They run HashiCorp's `vault`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { eventually } from '../../tools/cluster/eventually.ts';
import { holdfastImage } from '../../tools/cluster/kubernetes/images.ts';
import type { Kubernetes } from '../../tools/cluster/kubernetes/kubernetes.ts';
import { APPS } from '../../tools/cluster/production/on-kubernetes.ts';
import { insist } from '../../tools/cluster/site.ts';
import { needVault } from '../../tools/need.ts';
import type { OnCall } from '../production/on-call.ts';
import { primaryIsDown } from '../production/procedures/failover.ts';
import { podSites } from './pods-of.ts';

const VAULT = '/opt/hashicorp/vault';
const ACCOUNT = 'shop';
const SECRET = 'apps/data/shop';

const READ_SECRET = `token=/var/run/secrets/kubernetes.io/serviceaccount/token
VAULT_TOKEN=$(${VAULT} write -field=token auth/kubernetes/login role=${ACCOUNT} jwt=@$token)
export VAULT_TOKEN
${VAULT} kv get -field=password apps/shop`;

const AGENT = `auto_auth {
  method "kubernetes" { config = { role = "${ACCOUNT}" } }
}
template_config { static_secret_render_interval = "2s" }
template {
  destination = "/secrets/password"
  contents    = "{{ with secret \\"${SECRET}\\" }}{{ .Data.data.password }}{{ end }}"
}`;

/** Each site reviews tokens with the service account of its own pods. */
export async function clientsFollowFailover(call: OnCall): Promise<void> {
  const { kubernetes } = podSites(call)[0] ?? assert.fail();
  const setPassword = async (password: string) =>
    insist(await call.primary.active(), SECRET, { data: { password } });
  const active = await call.primary.active();
  await insist(active, 'sys/auth/kubernetes', { type: 'kubernetes' });
  await insist(active, 'auth/kubernetes/config', { kubernetes_host: 'https://kubernetes.default.svc' });
  await insist(active, `auth/kubernetes/role/${ACCOUNT}`, {
    bound_service_account_names: ACCOUNT,
    bound_service_account_namespaces: APPS,
    token_policies: 'app',
  });
  await setPassword('first');
  const files = { 'ca.pem': readFileSync(call.deployment.caFile, 'utf8'), 'agent.hcl': AGENT };
  await kubernetes.apply(
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: ACCOUNT, namespace: APPS } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'files', namespace: APPS }, data: files },
    podOf(call, 'with-agent', ACCOUNT, [
      { name: 'app', command: ['sleep', 'infinity'] },
      { name: 'agent', command: [VAULT, 'agent', '-config=/files/agent.hcl'] },
    ]),
  );
  const hasRendered = (password: string) =>
    eventually(
      () =>
        kubernetes.kubectl([
          '-n',
          APPS,
          'exec',
          'with-agent',
          '-c',
          'app',
          '--',
          'sh',
          '-c',
          'cat /secrets/* || :',
        ]),
      (text) => text === password,
    );
  await kubernetes.kubectl(['-n', APPS, 'wait', 'pod/with-agent', '--for=condition=Ready', '--timeout=180s']);
  await hasRendered('first');
  assert.equal(await readInPod(call, kubernetes, 'before', ACCOUNT), 'first');
  assert.match(
    await readInPod(call, kubernetes, 'stranger', 'default'),
    /service account name not authorized/,
  );

  await primaryIsDown(call);
  await setPassword('second');
  await hasRendered('second');
  assert.equal(await readInPod(call, kubernetes, 'after', ACCOUNT), 'second');
  await kubernetes.kubectl(['-n', APPS, 'delete', 'pods', '--all', '--now']);
}

/** Returns the output of a new pod. */
async function readInPod(
  call: OnCall,
  kubernetes: Kubernetes,
  name: string,
  account: string,
): Promise<string> {
  await kubernetes.apply(podOf(call, name, account, [{ name, command: ['sh', '-ec', READ_SECRET] }]));
  await eventually(
    () => kubernetes.pod(APPS, name),
    ({ status }) => ['Succeeded', 'Failed'].includes(status.phase),
  );
  return (await kubernetes.kubectl(['-n', APPS, 'logs', name])).trim();
}

function podOf({ deployment }: OnCall, name: string, account: string, containers: readonly object[]): object {
  const variables = { VAULT_ADDR: deployment.publicAddress, VAULT_CACERT: '/files/ca.pem' };
  const shared = {
    // It serves as a plain Debian.
    image: holdfastImage().name,
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    volumeMounts: [
      { name: 'vault', mountPath: VAULT, readOnly: true },
      { name: 'files', mountPath: '/files' },
      { name: 'secrets', mountPath: '/secrets' },
    ],
  };
  return {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: APPS } },
    spec: {
      serviceAccountName: account,
      restartPolicy: 'Never',
      containers: containers.map((container) => ({ ...shared, ...container })),
      volumes: [
        { name: 'vault', hostPath: { path: needVault(), type: 'File' } },
        { name: 'files', configMap: { name: 'files' } },
        { name: 'secrets', emptyDir: { medium: 'Memory' } },
      ],
    },
  };
}
