/** The states of clusters that commands are meant for. Each is a step for `World.once`, and returns the site to talk to. */

import assert from 'node:assert/strict';
import { run } from '@holdfast/cli/run';
import { pretendedHost } from '@holdfast/cli/testing/pretended-host';
import { selfSigned } from '@holdfast/cli/testing/self-signed';
import { toBase64 } from '@holdfast/core/base/bytes';
import { createRootToken } from '@holdfast/core/model/tokens/create';
import { tokenDeps } from '@holdfast/core/requests/kernel/core';
import { FIRST } from '@holdfast/core/testing/convert/source-cluster';
import { addressOf, RaftNodes } from '@holdfast/core/testing/raft-nodes';
import { NOW, type Site, type Step, type World } from './world.ts';

export const DR = 'sys/replication/dr';
export const PERFORMANCE = 'sys/replication/performance';
export const SERVER_CA = 'server.crt';
export const OPERATION_TOKEN = 'operation-token';

export const uninitialized = (world: World) => world.listen('new');
export const primary = (world: World) => unsealed(world, 'frankfurt');
export const spare = (world: World) => unsealed(world, 'dublin');

export async function autoSeal(world: World): Promise<void> {
  world.deps.seals = () => ({ wrappers: [world.keyService.wrapper()], multiseal: false, rewrapSafety: true });
}

export async function migrating(world: World): Promise<Site> {
  const site = await world.once(primary);
  await world.once(autoSeal);
  return restarted(world, site);
}

export async function keyServiceLost(world: World): Promise<Site> {
  await world.once(autoSeal);
  const site = await unsealed(world, 'sealed');
  world.keyService.state = 'key-unusable';
  return restarted(world, site);
}

export async function withSecrets(world: World): Promise<Site> {
  const site = await world.once(primary);
  if ((await site.read('sys/mounts'))['secret/']) return site;
  await site.write('sys/mounts/secret', { type: 'kv-v2' });
  for (const name of ['foo', 'app', 'db', 'app/db', 'my-app/db', 'team/payments/stripe-prod'])
    await site.write(`secret/data/${name}`, { data: { password: 'first', bar: 'baz' } });
  return site;
}

/** A mount that the page has enabled is left as the page has it. */
export function mount(path: string, type: string, writes: Readonly<Record<string, object>> = {}): Step {
  return async (world) => {
    const site = await world.once(primary);
    const [table, name] = path.startsWith('auth/') ? ['sys/auth', path.slice(5)] : ['sys/mounts', path];
    if ((await site.read(table))[`${name}/`]) return;
    await site.write(`${table}/${name}`, { type, config: { max_lease_ttl: '87600h' } });
    for (const [below, body] of Object.entries(writes)) await site.write(`${path}/${below}`, body);
  };
}

/** A second listener of the primary. Its certificate is in `SERVER_CA`. */
export async function overTls(world: World): Promise<Site> {
  const { cert, key } = selfSigned();
  world.writeFile(SERVER_CA, cert);
  world.writeFile('server.key', key);
  const tls = { tls_cert_file: world.pathOf(SERVER_CA), tls_key_file: world.pathOf('server.key') };
  return world.listen('tls', (await world.once(primary)).vault, tls);
}

export async function drPrimary(world: World): Promise<Site> {
  const site = await world.once(primary);
  if ((await site.read(`${DR}/status`)).mode !== 'primary') await site.write(`${DR}/primary/enable`);
  return site;
}

export async function activationToken(site: Site, base = DR, id = 'another'): Promise<string> {
  return (await site.write(`${base}/primary/secondary-token`, { id })).wrap_info.token;
}

export async function secondary(world: World): Promise<Site> {
  const [a, b] = [await world.once(drPrimary), await world.once(spare)];
  await b.write(`${DR}/secondary/enable`, { token: await activationToken(a, DR, 'dublin') });
  await streaming(world, b, DR);
  await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  return Object.assign(b, { keys: a.keys, token: a.token });
}

/** The primary has taken writes and revoked a token that the secondary lacks, and is sealed. */
export async function primaryLost(world: World): Promise<Site> {
  const a = await world.once(withSecrets);
  const { auth } = await a.write('auth/token/create');
  const b = await world.once(secondary);
  world.network.cut('frankfurt.test:8201', 'dublin.test:8201');
  for (const name of ['app', 'db']) await a.write(`secret/data/${name}`, { data: { password: 'stranded' } });
  await a.write('sys/policies/acl/app', { policy: '# empty' });
  await a.write('auth/token/revoke', { token: auth.client_token });
  await a.write('sys/seal');
  return b;
}

export async function promoted(world: World): Promise<Site> {
  return workflow(world, await world.once(primaryLost), 'failover');
}

export async function fenced(world: World): Promise<Site> {
  await world.once(promoted);
  const a = await world.once(primary);
  world.network.heal('frankfurt.test:8201', 'dublin.test:8201');
  await a.write('sys/unseal', { key: a.keys[0] });
  await world.until(async () => a.vault.core.replication.fenced());
  await a.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  return a;
}

/** The former primary, as a DR secondary with stranded writes. */
export async function rejoined(world: World): Promise<Site> {
  const a = await workflow(world, await world.once(fenced), 'follow');
  await a.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  return a;
}

/** The former primary, whose rejoin has stopped. The operator holds the key shares of the new one. */
export async function lostRekey(world: World): Promise<Site> {
  const [a, b] = [await world.once(withSecrets), await world.once(secondary)];
  world.network.cut('frankfurt.test:8201', 'dublin.test:8201');
  const { nonce } = await a.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
  a.keys = (await a.write('sys/rekey/update', { nonce, key: a.keys[0] })).keys;
  await assert.rejects(world.once(rejoined), /lost-rekey/);
  return Object.assign(a, { keys: b.keys });
}

export async function newPrimary(world: World): Promise<Site> {
  await world.once(rejoined);
  const b = await world.once(promoted);
  await world.until(async () => (await b.read(`${DR}/put-back`)).sets.length);
  return b;
}

export async function performancePrimary(world: World): Promise<Site> {
  const site = await world.once(withSecrets);
  await site.write(`${PERFORMANCE}/primary/enable`);
  return site;
}

export async function performanceSecondary(world: World): Promise<Site> {
  const [a, b] = [await world.once(performancePrimary), await unsealed(world, 'us')];
  await b.write(`${PERFORMANCE}/secondary/enable`, { token: await activationToken(a, PERFORMANCE, 'us') });
  await streaming(world, b, PERFORMANCE);
  return Object.assign(b, { keys: a.keys, token: await rootToken(b) });
}

export async function performancePrimaryLost(world: World): Promise<Site> {
  const site = await world.once(performanceSecondary);
  world.network.cut('frankfurt.test:8201', 'us.test:8201');
  await world.until(async () => (await site.read(`${PERFORMANCE}/status`)).state !== 'stream-wals');
  return site;
}

/** The former primary has rejoined it with a stranded write. */
export async function newPerformancePrimary(world: World): Promise<Site> {
  const [a, b] = [await world.once(performancePrimary), await world.once(performanceSecondary)];
  world.network.cut('frankfurt.test:8201', 'us.test:8201');
  await a.write('secret/data/app', { data: { password: 'stranded' } });
  await a.write(`${PERFORMANCE}/primary/demote`);
  await b.write(`${PERFORMANCE}/secondary/promote`);
  world.network.heal('frankfurt.test:8201', 'us.test:8201');
  await a.write(`${PERFORMANCE}/secondary/update-primary`, { token: await activationToken(b, PERFORMANCE) });
  await world.until(async () => (await b.read(`${PERFORMANCE}/put-back`)).sets.length);
  return b;
}

/** The former performance primary, which keeps the stranded set. */
export async function rejoinedPerformancePrimary(world: World): Promise<Site> {
  await world.once(newPerformancePrimary);
  return world.once(primary);
}

export function rootToken({ vault: { core } }: Site): Promise<string> {
  return core.store.transact((tx) => createRootToken(tx, tokenDeps(core)));
}

/** After 03:12, `secret/app` was changed and `payments/` was deleted. */
export async function backedUp(world: World): Promise<Site> {
  const site = await world.once(withSecrets);
  const backUp = async () => {
    await site.write(`${DR}/backup/run/nightly`);
    await world.until(async () => (await site.read(`${DR}/backup/status`)).backups[0].running === null);
  };
  await site.write('sys/mounts/payments', { type: 'kv' });
  await site.write('payments/card', { number: '1' });
  await site.write(`${DR}/backup/config/nightly`, {
    path_prefix: world.pathOf('var/backups/holdfast'),
    verify_interval: 0,
  });
  await backUp();
  world.env.clock.setNow(NOW);
  await site.write('secret/data/app', { data: { password: 'mistake' } });
  await site.call('DELETE', 'sys/mounts/payments');
  await backUp();
  return site;
}

/** A primary that keeps stranded writes. */
export async function restored(world: World): Promise<Site> {
  const site = await world.once(backedUp);
  await prepareWith(world, site, 'operator dr backup restore -yes -time=2026-03-01T03:12:00Z');
  return site;
}

/** A new server beside a Vault cluster, whose key shares the operator holds. */
export async function besideVault(world: World): Promise<Site> {
  world.deps.backupEdge = world.source.edge;
  world.source.nodes.set('https://vault:8200', 'active');
  return Object.assign(await world.once(spare), { keys: world.source.vault.shares.map(toBase64) });
}

export async function warmStandby(world: World): Promise<Site> {
  const site = await world.once(besideVault);
  if ((await site.read(`${DR}/status`)).mode === 'disabled')
    await prepareWith(world, site, `operator dr source enable -yes -source-address=${FIRST}`);
  await site.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  return site;
}

/** Before its first conversion, a warm standby still accepts its own tokens. */
export async function blockedStandby(world: World): Promise<Site> {
  const site = await world.once(besideVault);
  await site.write(`${DR}/source/enable`, { addresses: [FIRST], token: world.source.token.id });
  return site;
}

export async function raftNodes(world: World): Promise<RaftNodes> {
  const nodes = new RaftNodes(world.env);
  // Time passes by itself.
  nodes.settle = (work) => work;
  world.cleanup.defer(() => nodes.close());
  return nodes;
}

export async function raftLeader(world: World): Promise<Site> {
  const nodes = await world.once(raftNodes);
  const site = await world.listen('leader', (await nodes.startLone('leader')).vault);
  return Object.assign(site, { keys: nodes.keys, token: nodes.token });
}

export async function raftNewcomer(world: World): Promise<Site> {
  const { keys } = await world.once(raftLeader);
  const nodes = await world.once(raftNodes);
  nodes.discovered = [addressOf('leader')];
  nodes.intercept = (request, send) => send({ ...request, address: addressOf('leader') });
  return Object.assign(await world.listen('new', (await nodes.start('new')).vault), { keys });
}

async function unsealed(world: World, name: string): Promise<Site> {
  const site = await world.listen(name);
  const kind = world.deps.seals ? 'recovery' : 'secret';
  const made = await site.write('sys/init', { [`${kind}_shares`]: 1, [`${kind}_threshold`]: 1 });
  Object.assign(site, { keys: world.deps.seals ? made.recovery_keys : made.keys, token: made.root_token });
  await site.write('sys/unseal', { key: site.keys[0] });
  return site;
}

async function restarted(world: World, site: Site): Promise<Site> {
  await site.vault.close();
  return Object.assign(site, { vault: await world.start(site) });
}

function streaming(world: World, site: Site, base: string): Promise<void> {
  return world.until(async () => (await site.read(`${base}/status`)).state === 'stream-wals');
}

async function workflow(world: World, site: Site, name: string): Promise<Site> {
  await prepareWith(world, site, `operator dr ${name} -yes -dr-token=${OPERATION_TOKEN}`);
  return site;
}

/** Runs a command that is not itself under test, and returns its output. */
export async function prepareWith(world: World, site: Site, command: string): Promise<string> {
  const host = pretendedHost({
    env: { VAULT_ADDR: site.address, VAULT_TOKEN: site.token, VAULT_SOURCE_TOKEN: world.source.token.id },
    homeDirectory: world.folder,
    stdin: site.keys.join('\n'),
  });
  assert.ok(
    (await run(host, 'holdfast', command.split(' '))) === 0,
    `in the preparation, ${command}: ${host.err()}${host.out()}`,
  );
  return host.out().trim();
}
