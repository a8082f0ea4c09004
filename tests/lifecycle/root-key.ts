/** Shared by `rotate-root` and `rekey`: a randomly chosen node or secondary is down, and the running nodes need no unseal. */
import assert from 'node:assert/strict';
import type { Random } from '../chaos/random.ts';
import type { Cluster } from './cluster.ts';
import type { Deployment } from './deployment.ts';
import type { Server } from './server.ts';

type Absence = { readonly cluster: Cluster; readonly servers: readonly Server[] };

/** `replace` gets any running node of the primary. */
export async function replaceRootKey(
  deployment: Deployment,
  random: Random,
  replace: (server: Server) => Promise<void>,
): Promise<void> {
  const { primary } = deployment;
  const away = await chooseAbsence(deployment, random);
  const server = random.pick(primary.servers.filter((one) => !away?.servers.includes(one)));
  const rootKeyId = async () => (await server.read('sys/key-status')).root_key_id;
  const before = await rootKeyId();
  await away?.cluster.stop(random.chance(0.5) ? 'SIGKILL' : undefined, away.servers);
  await replace(server);
  assert.notEqual(await rootKeyId(), before, 'the root key was not replaced');
  if (away === undefined) return;
  const { cluster, servers } = away;
  if (cluster === primary) return primary.resume(servers);
  // The first node of a secondary opens with the shares of its time. It may have followed before the others are unsealed.
  cluster.nextKeys = primary.keys;
  await cluster.resume();
  await deployment.settle();
  for (const one of servers) await cluster.unseal(one);
}

/** A rekey on `server`, the active node. */
export async function replaceShares(primary: Cluster, server: Server): Promise<void> {
  const path = primary.seal === '' ? 'sys/rekey' : 'sys/rekey-recovery-key';
  let answer = await server.must('PUT', `${path}/init`, {
    secret_shares: primary.keys.length,
    secret_threshold: primary.threshold,
  });
  const { nonce } = answer;
  for (const key of primary.keys.slice(-primary.threshold))
    answer = await server.must('PUT', `${path}/update`, { key, nonce });
  assert.ok(answer.complete, 'a quorum of shares did not complete the rekey');
  primary.use(answer.keys_base64);
}

/** Picks what is down: a secondary, a standby node that the primary's quorum can do without, or nothing. */
async function chooseAbsence(deployment: Deployment, random: Random): Promise<Absence | undefined> {
  const { primary } = deployment;
  const secondaries = deployment.running().slice(1);
  const who = random.pick(['node', 'secondary', 'nobody']);
  if (who === 'secondary' && secondaries.length > 0) {
    const cluster = random.pick(secondaries);
    return { cluster, servers: cluster.servers };
  }
  if (who === 'nobody' || primary.servers.length < (primary.isRaft ? 3 : 2)) return undefined;
  const active = await primary.active();
  return { cluster: primary, servers: [random.pick(primary.servers.filter((one) => one !== active))] };
}
