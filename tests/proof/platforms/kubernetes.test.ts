/** Pod labels and `auto_join` against a real API server. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { execStanza, runHook } from '../../../server/src/hooks/testing/configured.ts';
import { POD_FOLDER } from '../../../server/src/outside/pod-files.ts';
import { discover } from '../../../server/src/raft/discovery/discover.ts';
import { createSite, follow, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { type NodeOptions, until } from '../../../tools/cluster/node.ts';
import { needRoot } from '../../../tools/need.ts';
import { World } from '../../chaos/world.ts';
import { example, followsTheHighestEpoch } from '../hosts/hook-examples.ts';
import { type Kubernetes, startKubernetes, VAULT } from './kube-apiserver.ts';

const world = new World(0);
let kubernetes: Kubernetes;

before(async () => {
  needRoot('the service account is mounted in a namespace');
  kubernetes = await startKubernetes(world);
});
after(() => world.end());

const accountOf = (pod: string) => join(kubernetes.folder, pod);

/** A node that takes itself for the pod `name`, with the folder `accountOf(name)` as its service account. */
function inPod(name: string): Partial<NodeOptions> {
  const mount = `mount -t tmpfs none /var/run && mkdir -p ${POD_FOLDER} && mount --bind "$0" ${POD_FOLDER} && exec "$@"`;
  return {
    extraConfig: 'service_registration "kubernetes" {}',
    launch: {
      prefix: ['unshare', '--mount', 'sh', '-c', mount, accountOf(name)],
      env: { ...kubernetes.variables, VAULT_K8S_NAMESPACE: VAULT, VAULT_K8S_POD_NAME: name },
    },
  };
}

async function isLabelled(pod: string, ...states: readonly string[]): Promise<void> {
  let labels: Readonly<Record<string, string>> = {};
  const wanted = ['active', 'initialized', 'perf-standby', 'sealed'].map((state) => [
    `vault-${state}`,
    String(states.includes(state)),
  ]);
  await until(
    () => `${pod} is ${states}, not ${JSON.stringify(labels)}`,
    async () => {
      labels = await kubernetes.labelsOf(pod);
      return isDeepStrictEqual(
        wanted,
        wanted.map(([name = '']) => [name, labels[name]]),
      );
    },
  );
}

function logs({ node }: Site, pattern: RegExp): Promise<boolean> {
  return until(`the log has ${pattern}`, async () => pattern.test(readFileSync(node.logFile, 'utf8')));
}

test('the labels follow the state, also on a DR secondary and across outages, and are reset at shutdown', async (t) => {
  await kubernetes.addPod({ name: 'a', labels: { app: 'kept' } });
  await kubernetes.addPod({ name: 'b' });
  await kubernetes.layAccount(accountOf('a'), 'default');
  await kubernetes.layAccount(accountOf('b'));
  const [a, b] = await Promise.all([startSite(t, 'a', inPod('a')), startSite(t, 'b', inPod('b'))]);

  await logs(a, /status 403: pods \\?"a\\?" is forbidden/);
  await kubernetes.layAccount(accountOf('a'));
  await isLabelled('a', 'active', 'initialized');
  const { app, 'vault-version': version } = await kubernetes.labelsOf('a');
  assert.deepEqual([app, version], ['kept', (await a.must('GET', 'sys/health')).version]);

  await follow(a, b);
  await isLabelled('b', 'active', 'initialized');

  await kubernetes.stop();
  await a.must('PUT', 'sys/seal');
  await logs(a, /ECONNREFUSED/);
  await kubernetes.start();
  await isLabelled('a', 'sealed', 'initialized');

  assert.equal(await b.node.stop(), 0);
  await isLabelled('b', 'sealed');
});

test('a new node without a service account does not start', async (t) => {
  const options = inPod('c');
  const hidden = ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs none /var/run && exec "$0" "$@"'];
  const launch = { ...options.launch, prefix: hidden };
  const { node } = await createSite(t, 'c', { ...options, launch });
  await assert.rejects(node.start(), /needs the token of a service account/);
});

test('auto_join finds the ready pods that its selectors match', async () => {
  const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
  const port = (name: string) => ({ 'consul.hashicorp.com/auto-join-port': name });
  const ports = [{ name: 'api', containerPort: 8300, hostPort: 18_300 }];
  for (const [at, { status, ...metadata }] of [
    { status: ready('True') },
    { status: {}, annotations: port('api') },
    { status: {}, annotations: port('8400') },
    { status: {}, annotations: port('none') },
    { status: ready('False') },
    { status: { phase: 'Pending' } },
    { status: {}, labels: { app: 'other' } },
  ].entries()) {
    const addresses = { podIP: `127.0.1.${at}`, hostIP: `127.0.2.${at}` };
    const pod = { name: `found-${at}`, labels: { app: 'vault', component: 'server' }, ...metadata };
    await kubernetes.addPod(pod, { phase: 'Running', ...addresses, ...status }, ports);
  }
  const kubeconfig = join(kubernetes.folder, 'kubeconfig');
  const as = (user: string) =>
    writeFileSync(
      kubeconfig,
      `current-context: test
contexts:
  - { name: test, context: { cluster: test, user: test } }
clusters:
  - name: test
    cluster:
      server: ${kubernetes.server}
      certificate-authority-data: ${readFileSync(kubernetes.caFile, 'base64')}
users:
  - { name: test, user: { ${user} } }
`,
    );
  const find = (settings: string) =>
    discover(`provider=k8s namespace=${VAULT} ${settings}`, AbortSignal.timeout(60_000), {
      KUBECONFIG: kubeconfig,
    });
  const selector = 'label_selector="app=vault,component in (server)"';

  as(`token: ${await kubernetes.tokenOf(VAULT)}`);
  assert.deepEqual(await find(selector), ['127.0.1.0', '127.0.1.1:8300', '127.0.1.2:8400']);
  as('client-certificate: tls.pem, client-key: tls-key.pem');
  assert.deepEqual(await find(`${selector} host_network=true`), [
    '127.0.2.0',
    '127.0.2.1:18300',
    '127.0.2.2:8400',
  ]);
  assert.deepEqual(await find('field_selector="metadata.name=found-6"'), ['127.0.1.6']);
  await assert.rejects(find('label_selector="a in"'), /status 400/);
  as(`token: ${await kubernetes.tokenOf('default')}`);
  await assert.rejects(find(selector), /status 403: pods is forbidden/);
  as('exec: { command: aws }');
  await assert.rejects(find(selector), /credential plugins are not supported/);
  as('token: "hunter2');
  await assert.rejects(find(selector), { message: `kubeconfig ${kubeconfig}: it is neither YAML nor JSON` });
});

test('the example hook moves a Service to the highest epoch, and its test needs the right to patch', async () => {
  const services = `/api/v1/namespaces/${VAULT}/services`;
  const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${VAULT}`;
  const grant = async (name: string) => {
    const metadata = { name };
    await kubernetes.must('POST', `${rbac}/roles`, {
      metadata,
      rules: [{ apiGroups: [''], resources: ['services'], verbs: [name] }],
    });
    await kubernetes.must('POST', `${rbac}/rolebindings`, {
      metadata,
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name: VAULT, namespace: VAULT }],
    });
  };
  await kubernetes.layAccount(accountOf('hook'));
  const env = { KUBERNETES_SERVER: kubernetes.server, KUBERNETES_ACCOUNT: accountOf('hook') };
  const stanzaOf = (name: string, target: string) =>
    execStanza([process.execPath, example('kubernetes.mjs'), VAULT, name, target], env);
  const specOf = async (name: string) => (await kubernetes.must('GET', `${services}/${name}`)).spec;
  await kubernetes.must('POST', services, { metadata: { name: 'pods' }, spec: { ports: [{ port: 8200 }] } });
  await kubernetes.must('POST', services, {
    metadata: { name: 'alias' },
    spec: { type: 'ExternalName', externalName: 'a.test' },
  });

  const tested = () => runHook(stanzaOf('pods', 'site=a'), { type: 'test' });
  await grant('get');
  await until('only the patch is refused', async () => /PATCH: 403/.test((await tested()).output));
  await grant('patch');
  await until('only a pod is missing', async () => /no pod matches/.test((await tested()).output));
  await kubernetes.addPod({ name: 'of-site-a', labels: { site: 'a' } });
  await followsTheHighestEpoch(
    (site) => stanzaOf('pods', `site=${site}`),
    async () => (await specOf('pods')).selector.site,
  );
  await runHook(stanzaOf('alias', 'b.test'));
  assert.equal((await specOf('alias')).externalName, 'b.test');
});
