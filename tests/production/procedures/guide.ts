/** Vault's five-step guide. `deploy up` has taken steps 1 and 2, so they come last here, and restore the protection. */
import assert from 'node:assert/strict';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import type { OnCall } from '../on-call.ts';
import { poll } from '../waiting.ts';

const DR = 'sys/replication/dr';
const GENERATE = 'operator generate-root -dr-token';

export async function guide(call: OnCall): Promise<void> {
  const operationToken = await generateOperationToken(call);
  // The guide never rejoins the former primary, so it cannot recover a write that was in flight.
  await call.writers.stop();
  await call.replicated();
  await call.primary.stop('SIGKILL');
  call.writers.start();
  await call.run(call.secondary, `write ${DR}/secondary/promote dr_operation_token=${operationToken}`);
  call.swapRoles();
  await call.writers.nextWrite();

  await call.secondary.resume();
  await call.run(call.secondary, `write -f ${DR}/primary/demote`);
  await hasMode(call, call.secondary, 'secondary');

  // The on-call policy does not allow turning replication off or on.
  assert.match(
    (await call.attempt(call.primary, `write -f ${DR}/primary/disable`)).stderr,
    /permission denied/,
  );
  await call.askAdministrator(`write -f ${DR}/primary/disable`);
  await hasMode(call, call.primary, 'disabled');

  await call.askAdministrator(`write -f ${DR}/primary/enable`);
  await replaceSecondary(call);
}

/** Empties the hosts of the secondary, and enrolls them under its ID, which must be free. */
export async function replaceSecondary(call: OnCall): Promise<void> {
  const { primary, secondary } = call;
  const throwaway = await startEmpty(call, secondary);
  const token = await call.askAdministrator(
    `write -field=wrapping_token ${DR}/primary/secondary-token id=${secondary.name}`,
  );
  await call.run(secondary, `write ${DR}/secondary/enable token=${token} ca_file=/etc/holdfast/ca.pem`, {
    token: throwaway,
  });
  secondary.use(primary.keys, primary.token, primary.threshold);
  await call.acceptedBy(secondary);
  await call.replicated();
  await call.run(primary, `operator dr auto-failover configure -mode=observe -secondary=${secondary.name}`);
}

/** Replaces a site with a new cluster on the same hosts. Returns its root token, which ends with its data. */
export async function startEmpty({ deployment }: OnCall, site: Cluster): Promise<string> {
  await site.stop('SIGKILL');
  for (const server of site.servers) deployment.wipe(server);
  await deployment.start(site);
  await site.initialize();
  site.drToken = site.token;
  await site.healthy();
  site.drToken = undefined;
  return site.token;
}

async function generateOperationToken(call: OnCall): Promise<string> {
  const otp = await call.run(call.secondary, `${GENERATE} -generate-otp`);
  const { nonce } = await call.json(call.secondary, `${GENERATE} -init -otp=${otp}`);
  let output = '';
  for (const stdin of call.shares)
    output = await call.run(call.secondary, `${GENERATE} -nonce=${nonce} -format=json -`, { stdin });
  return call.run(call.secondary, `${GENERATE} -decode=${JSON.parse(output).encoded_token} -otp=${otp}`);
}

function hasMode(call: OnCall, cluster: Cluster, mode: string): Promise<void> {
  return poll(async () => assert.equal((await call.status(cluster)).mode, mode));
}
