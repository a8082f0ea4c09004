/** The runbook, and what only pods need, on generated deployments under a kubelet. `PROCEDURES=REGEXP` selects procedures by name. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { sampleOf } from '../../../tools/campaign.ts';
import {
  type KubernetesShape,
  needKubernetesShape,
  onKubernetes,
} from '../../../tools/cluster/production/on-kubernetes.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { needVault } from '../../../tools/need.ts';
import { OnCall } from '../../production/on-call.ts';
import { PROCEDURES, type Procedure } from '../../production/procedures.ts';
import { asked, runProcedures } from '../../production/run-procedures.ts';
import { clientsFollowFailover } from '../clients.ts';
import { activePodHangs, podsAreEvicted, primaryReturns } from '../disruptions.ts';
import { isInstalled } from '../installation.ts';
import { certificatesAreRenewed, descriptionIsChanged } from '../second-day.ts';

const INSTALLED = { name: 'The sites have only their addresses, and the doctor passes', run: isInstalled };
const RETURN = { name: 'A returning primary acknowledges no write, and rejoins', run: primaryReturns };

const OF_PODS: readonly Procedure[] = [
  { name: 'A hung active pod leaves the service, and is restarted', run: activePodHangs },
  { name: 'A drain evicts no pod before the last one is back in Raft', run: podsAreEvicted },
  { name: 'A pod and Vault Agent log in, also after a failover', run: clientsFollowFailover },
  { name: 'A renewed certificate loads by itself', run: certificatesAreRenewed },
  { name: 'A changed description reaches every pod', run: descriptionIsChanged },
];

test('both sites are in pods', async (t) => {
  const always = [INSTALLED, RETURN, ...named('A cluster took over automatically')];
  const share = sampleOf([...OF_PODS, ...named('The old primary is back')], 3);
  await runOn(t, {}, asked([INSTALLED, RETURN, ...OF_PODS, ...PROCEDURES]) ?? [...always, ...share]);
});

test('one site is on hosts', async (t) => {
  const further = named('The old primary is back', 'Hosts, a site or both sites are destroyed');
  const byDefault = [INSTALLED, ...sampleOf(further, 2), ...named('Planned switchover')];
  await runOn(t, { onHosts: 'frankfurt' }, asked([INSTALLED, ...PROCEDURES]) ?? byDefault);
});

function named(...names: readonly string[]): readonly Procedure[] {
  return names.map((name) => PROCEDURES.find((one) => one.name === name) ?? assert.fail(name));
}

async function runOn(
  t: TestContext,
  shape: KubernetesShape,
  procedures: readonly Procedure[],
): Promise<void> {
  // The first cluster ends all downloads.
  needKubernetesShape();
  needVault();
  const workspace = new Workspace(t, 'pair');
  await runProcedures(t, await OnCall.start(workspace, await onKubernetes(workspace, shape)), procedures);
}
