/**
 * Vault's five-step guide, with a failover that loses the move of a mount between two tenants. `deploy up` has taken steps 1 and 2, so
 * they come last here, and restore the protection.
 */
import assert from 'node:assert/strict';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import type { OnCall } from '../on-call.ts';

type Tenants = { readonly shop: string; readonly payroll: string };

const TENANT_POLICY = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
const TENANT_PASSWORD = 'battery staple';
const DR = 'sys/replication/dr';
const GENERATE = 'operator generate-root -dr-token';

export async function guide(call: OnCall): Promise<void> {
  const tenants = await addTenants(call);
  await settled(call.primary, call.secondary);
  await call.secondary.stop('SIGKILL');
  await call.askAdministrator('secrets move shop/secret payroll/secret');
  await call.run(call.primary, 'write payroll/secret/bank owner=payroll', { token: tenants.payroll });
  await call.primary.stop('SIGKILL');
  await call.secondary.resume();
  const operationToken = await generateOperationToken(call);
  await call.run(call.secondary, `write ${DR}/secondary/promote dr_operation_token=${operationToken}`);
  call.swapRoles();
  await call.writers.nextWrite();

  await call.secondary.resume();
  await call.run(call.secondary, `write -f ${DR}/primary/demote`);
  await hasMode(call, call.secondary, 'secondary');
  await call.run(call.secondary, 'operator dr follow');
  await settled(call.primary, call.secondary);
  await putBackAfterMove(call, tenants);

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

/** Two namespaces, each with an administrator. The first has a KV mount. */
async function addTenants(call: OnCall): Promise<Tenants> {
  const active = await call.primary.active();
  const tokenOf = async (name: string): Promise<string> => {
    await insist(active, `sys/namespaces/${name}`, {});
    await insist(active, `${name}/sys/policy/tenant`, { policy: TENANT_POLICY });
    await insist(active, `${name}/sys/auth/userpass`, { type: 'userpass' });
    const user = { password: TENANT_PASSWORD, token_policies: 'tenant' };
    await insist(active, `${name}/auth/userpass/users/lead`, user);
    const login = await active.must('POST', `${name}/auth/userpass/login/lead`, {
      password: TENANT_PASSWORD,
    });
    return login.auth.client_token;
  };
  const tenants = { shop: await tokenOf('shop'), payroll: await tokenOf('payroll') };
  await insist(active, 'shop/sys/mounts/secret', { type: 'kv' });
  return tenants;
}

/** The failover has lost the move, and the secret that followed it. */
async function putBackAfterMove(call: OnCall, tenants: Tenants): Promise<void> {
  const read = (tenant: keyof Tenants) =>
    call.attempt(call.primary, `read -field=owner ${tenant}/secret/bank`, { token: tenants[tenant] });
  await call.watchJson(call.primary, 'operator dr put-back', ({ complete }) => complete === true);
  const first = await call.attempt(call.primary, 'operator dr put-back -yes -all');
  assert.match(first.stdout, /^payroll\/secret\/bank +conflict +it was written at payroll\/secret\//m);
  assert.match((await read('shop')).stderr, /No value found/);

  const { id, writes } = await call.json(call.primary, 'operator dr put-back');
  const { cas } = writes.find(({ path }: AnyJson) => path === 'sys/remount');
  await call.run(call.primary, `operator dr put-back -yes -cas=${cas} sys/remount`);
  await call.run(call.primary, 'operator dr put-back -yes -all');
  assert.equal((await read('payroll')).stdout.trim(), 'payroll');
  assert.notEqual((await read('shop')).status, 0);
  await call.run(call.secondary, `operator dr stranded -yes -drop ${id}`);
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
  await settled(call.primary, call.secondary);
  await call.run(primary, `operator dr auto-failover configure -mode=observe -secondary=${secondary.name}`);
}

/** Replaces a site with a new cluster on the same hosts. Returns its root token, which ends with its data. */
export async function startEmpty({ deployment }: OnCall, site: Cluster): Promise<string> {
  await site.stop('SIGKILL');
  for (const server of site.servers) deployment.wipe(server);
  await deployment.start(site);
  await site.initialize();
  site.drToken = site.token;
  await settled(site);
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

async function hasMode(call: OnCall, cluster: Cluster, mode: string): Promise<void> {
  await eventually(
    () => call.status(cluster),
    (status) => status.mode === mode,
  );
}
