/** `keep-main.ts [--hosts SITE] [--no-up]`: runs the deployment on Kubernetes until Ctrl-C, and prints how to get a shell beside it. */
import { once } from 'node:events';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { LAYOUT } from '../../server/src/deploy/layout.ts';
import { onKubernetes, SITES } from '../../tools/cluster/production/on-kubernetes.ts';
import { Deployment } from '../../tools/cluster/production.ts';
import { Workspace } from '../../tools/cluster/workspace.ts';
import { needHelm, needKubectl } from '../../tools/need.ts';
import { PATIENT } from '../production/on-call.ts';

const { values } = parseArgs({ options: { hosts: { type: 'string' }, 'no-up': { type: 'boolean' } } });
const onHosts = SITES.find((name) => name === values.hosts);
const interrupted = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
await using ends = new AsyncDisposableStack();
const workspace = new Workspace({ after: (end) => ends.defer(end) }, 'kept');
const options = await onKubernetes(workspace, { ...(onHosts && { onHosts }) });
const deployment = await Deployment.create(workspace, { ...options, description: PATIENT });
const [pods] = options.pods?.values() ?? [];
const variables = {
  ...options.thirdSite?.variables,
  PATH: [...[deployment.program, needKubectl(), needHelm()].map(dirname), process.env['PATH']].join(':'),
  KUBECONFIG: pods?.kubernetes.kubeconfig,
  VAULT_ADDR: deployment.publicAddress,
  VAULT_CACERT: deployment.caFile,
};
const exports = Object.entries(variables).map(([name, value]) => `export ${name}='${value}'\n`);
const enter = workspace.write('enter', `${exports.join('')}cd ${deployment.folder}\nexec "$@"\n`);
console.log(`nsenter --target=${process.pid} --net --mount sh ${enter} bash`);
try {
  await Promise.all(deployment.sites.map((site) => deployment.start(site)));
  if (!values['no-up']) await deployment.up();
  console.log(values['no-up'] ? 'The servers are running.' : `The pair is up. Token: ${LAYOUT.onCallToken}`);
} catch (error) {
  // The cluster stays, so that the failure can be examined.
  console.error(error);
  process.exitCode = 1;
}
await interrupted;
