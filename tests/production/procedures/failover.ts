/** Changes of the primary. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import type { OnCall } from '../on-call.ts';
import { untilOutput } from '../waiting.ts';

export async function primaryIsDown(call: OnCall): Promise<void> {
  await call.primary.stop('SIGKILL');
  await failOver(call);
  await rejoin(call);
  await recoverLostWrites(call);
}

export async function oldPrimaryIsBack(call: OnCall): Promise<void> {
  const { writers } = call;
  const token = await call.logIn();
  const kept = await writers.nextWrite();
  await settled(call.primary, call.secondary);
  await call.secondary.stop('SIGKILL');
  const lost = await writers.nextWrite();
  await call.run(call.primary, 'token revoke -self', { token });
  await call.primary.stop('SIGKILL');
  await call.secondary.resume();
  await failOver(call);
  assert.equal((await writers.read(lost)).status, 404);
  assert.equal((await writers.read(kept, token)).status, 200);

  await rejoin(call);
  await recoverLostWrites(call);
  assert.equal((await writers.read(kept, token)).status, 403);
  assert.equal((await writers.read(lost)).status, 200);
  await changeRoles(call, 'failback');
}

export function plannedSwitchover(call: OnCall): Promise<void> {
  return changeRoles(call, 'switchover');
}

export async function automaticFailover(call: OnCall): Promise<void> {
  await arm(call);
  await call.primary.stop('SIGKILL');
  call.swapRoles();
  await call.writers.nextWrite();
  await call.watch(call.primary, 'operator dr report', /automatic/i);
  await call.secondary.resume();
  await settled(call.primary, call.secondary);
  await recoverLostWrites(call);
  await call.run(call.primary, 'operator dr auto-failover resume');
  await call.watch(call.primary, 'operator dr auto-failover status -field=armed', /^true$/);
  await call.run(call.primary, 'operator dr auto-failover configure -mode=observe');
}

export async function whichIsPrimary(call: OnCall): Promise<void> {
  for (const server of [...call.primary.servers, ...call.secondary.servers]) {
    await call.watchJson(
      server,
      'operator dr serving',
      ({ serving }) => serving?.cluster_name === call.primary.name,
    );
  }
}

export async function arm(call: OnCall): Promise<void> {
  await call.run(call.primary, 'operator dr auto-failover configure -mode=on -delay=15s');
  await call.watch(call.primary, 'operator dr auto-failover status -field=armed', /^true$/);
  await call.watch(call.secondary, 'operator dr auto-failover status -field=armed', /^true$/);
}

export async function changeRoles(
  call: OnCall,
  command: 'failover' | 'switchover' | 'failback',
): Promise<void> {
  await call.watch(call.secondary, `operator dr ${command} -dry-run`, /would\s+start/);
  await call.run(call.secondary, `operator dr ${command} -cluster=${call.secondary.name}`);
  const logs = call.secondary.servers.map(({ node }) => join(node.dataFolder, 'dr-operations.log'));
  assert.ok(
    logs.some((log) => existsSync(log) && readFileSync(log, 'utf8').includes(`/dr/${command}"`)),
    `no record of the ${command}`,
  );
  call.swapRoles();
  await call.writers.nextWrite();
}

export async function failOver(call: OnCall): Promise<void> {
  await untilOutput(
    () => call.attempt(call.secondary, 'operator dr serving -format=json'),
    ({ stdout }) => stdout.includes('"serving": null'),
  );
  await changeRoles(call, 'failover');
}

async function rejoin(call: OnCall): Promise<void> {
  await call.secondary.resume();
  await eventually(
    () => call.status(call.secondary),
    ({ role }) => role === 'fenced',
  );
  await call.run(call.secondary, 'operator dr follow');
  await settled(call.primary, call.secondary);
}

/** `oldPrimaryIsBack` forces a stranded set. Otherwise there is one only if a write was in flight. */
export async function recoverLostWrites(call: OnCall): Promise<void> {
  await call.run(call.primary, 'operator dr report');
  // The list is incomplete while the link to the former primary is down.
  await call.watch(
    call.primary,
    'operator dr put-back',
    /^(?!.*(?:once it has rejoined|could not be queried))/s,
  );
  for (const { id } of (await call.json(call.secondary, 'operator dr stranded')).sets) {
    await call.run(call.primary, 'operator dr put-back');
    await call.run(call.primary, 'operator dr put-back -yes -all');
    await call.run(call.secondary, `operator dr stranded -yes -drop ${id}`);
  }
}
