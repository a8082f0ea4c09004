/** Lost and leaked keys. */
import assert from 'node:assert/strict';
import { staticSeal } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import type { OnCall } from '../on-call.ts';
import { replaceSecondary } from './guide.ts';

export async function keyServiceIsLost(call: OnCall): Promise<void> {
  const { primary, deployment } = call;
  const [first = assert.fail(), ...others] = primary.servers;
  await primary.stop();
  const seal = staticSeal('replacement');
  for (const { node } of primary.servers) node.reconfigure(/^seal .*?^}/ms, seal);
  await deployment.start(primary);
  assert.match((await call.attempt(first, 'status')).stdout, /^Sealed +true$/m);
  for (const share of call.shares) await call.run(first, `operator unseal -recover ${share}`);
  await call.watch(first, 'read sys/seal-backend-status', /^fully_wrapped +true$.*^healthy +true$/ms);
  await primary.restart(others);
  await primary.restart([first]);
  await call.run(primary, 'operator dr backup run -full');
}

export async function nobodyCanLogIn(call: OnCall): Promise<void> {
  const { primary, deployment } = call;
  const reset = 'write auth/userpass/users/admin/password password=-';
  await call.run(primary, reset, { token: primary.token, stdin: 'forgotten' });
  const login = await deployment.call('POST', 'auth/userpass/login/admin', {
    password: deployment.adminPassword,
  });
  assert.equal(login.status, 400);

  const { nonce, otp } = await call.json(primary, 'operator generate-root -init');
  let output = '';
  for (const stdin of call.shares)
    output = await call.run(primary, `operator generate-root -nonce=${nonce} -format=json -`, { stdin });
  const token = await call.run(
    primary,
    `operator generate-root -decode=${JSON.parse(output).encoded_token} -otp=${otp}`,
  );
  await call.run(primary, reset, { token, stdin: deployment.adminPassword });
  await deployment.logIn();
  await call.run(primary, 'token revoke -self', { token });
  assert.match((await call.attempt(primary, 'token lookup', { token })).stderr, /Code: 403/);
}

export async function keyHasLeaked(call: OnCall): Promise<void> {
  const { primary, secondary } = call;
  const leaked = call.shares;
  await replaceKeys(call);
  await settled(call.primary, call.secondary);
  assert.equal(
    await call.run(primary, 'read -field=known_secondaries sys/replication/dr/status'),
    `[${secondary.name}]`,
  );
  assert.equal((await call.run(primary, 'operator raft list-peers')).match(/true$/gm)?.length, 3);
  const refused = await call.attempt(secondary, 'operator dr token', { stdin: leaked.join('\n') });
  assert.match(refused.stderr, /at least one of the keys is wrong/);
  assert.match(await call.run(secondary, 'operator dr token', { stdin: call.shares.join('\n') }), /^hvs\./);
  await call.run(primary, 'operator dr backup run -full');
}

export async function siteIsUntrusted(call: OnCall): Promise<void> {
  const { primary, secondary, deployment } = call;
  const { onCallToken: token } = deployment;
  assert.match(await call.run(primary, 'read sys/replication/status'), new RegExp(secondary.name));
  await call.run(primary, `write sys/replication/dr/primary/revoke-secondary id=${secondary.name}`);
  const { last_wal } = await call.status(primary);
  await replaceKeys(call);
  await call.writers.nextWrite();
  // The site has not learned of the rotation, so only the former token works there.
  const received = await call.run(secondary, 'read -field=last_remote_wal sys/replication/dr/status', {
    token,
  });
  assert.ok(Number(received) <= last_wal, `the revoked site has received WAL entry ${received}`);
  await replaceSecondary(call);
}

/** Steps 1 to 4 of "A key has leaked". */
async function replaceKeys(call: OnCall): Promise<void> {
  const { primary, deployment, writers } = call;
  const rekey = 'operator rekey -target=recovery';
  const { nonce } = await call.json(
    primary,
    'operator rekey -init -target=recovery -key-shares=5 -key-threshold=3',
  );
  let output = '';
  for (const stdin of call.shares)
    output = await call.run(primary, `${rekey} -nonce=${nonce} -format=json -`, { stdin });
  for (const site of deployment.sites) site.use(JSON.parse(output).keys_base64);

  await call.run(primary, 'operator rotate-root -revoke-batch-tokens');
  assert.match((await call.attempt(primary, 'operator key-status')).stderr, /Code: 403/);
  deployment.onCallToken = await call.askAdministrator(
    'token create -role=on-call -ttl=720h -display-name=alice -field=token',
  );
  await call.watch(primary, 'operator key-status', /Credentials Pending +none/);

  const token = await call.logIn();
  const { accessor } = await call.json(primary, 'token lookup', { token });
  await call.run(primary, `token revoke -accessor ${accessor}`);
  assert.equal((await writers.read(await writers.nextWrite(), token)).status, 403);
  await call.run(primary, 'lease revoke -prefix database/creds/');
}
