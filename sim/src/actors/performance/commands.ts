/** What an operator does to a performance replication set, through the API. */
import type { Json } from '@holdfast/core/model/logical/request';
import { dataOf, describeReply, succeeded } from '../../world/api.ts';
import { KV_MOUNTS } from '../../world/image.ts';
import type { Machine } from '../../world/machine.ts';
import { type PerformanceSet, type Region, SHARED_MOUNTS } from '../../world/performance-set.ts';
import { until } from '../operator.ts';

const PERFORMANCE = 'sys/replication/performance';
const INITIAL_SYNC_MS_MAX = 15_000;

export const PASSWORD = 'password-of-all';
export const GRANT_POLICY = 'grant';
/** The policy that implements each `Right` for the secrets below its prefix. */
const APP_POLICY = `
path "+/always/*" { capabilities = ["create", "update", "read", "delete"] }
path "+/create/*" { capabilities = ["create", "read"] }
path "+/never/*" { capabilities = ["read"] }
path "+/parameter/*" {
  capabilities = ["create", "update"]
  denied_parameters = { "value" = [] }
}`;

/** Sends the command `sys/replication/performance/<path>`, and returns whether it succeeded. */
export async function command(set: PerformanceSet, machine: Machine, path: string, body: Json = {}) {
  const { world } = set.regionOf(machine);
  const { reply } = await world.command(`performance/${path}`, machine, `${PERFORMANCE}/${path}`, body);
  return reply !== undefined && succeeded(reply) ? reply : undefined;
}

/** Makes `machine` the performance primary, with the shared mounts, a user for each client and region, and the filter. */
export async function enablePrimary(set: PerformanceSet, machine: Machine): Promise<void> {
  const token = machine.rootTokens[0];
  const must = async (operation: 'update' | 'delete' | 'read', path: string, body: Json = {}) => {
    const reply = await machine.call(operation, path, { token, body });
    if (!succeeded(reply)) throw new Error(`${path}: ${describeReply(reply)}`);
    return dataOf(reply);
  };
  for (const mount of Object.values(KV_MOUNTS)) await must('delete', `sys/mounts/${mount}`);
  await must('update', `${PERFORMANCE}/primary/enable`);
  for (const mount of SHARED_MOUNTS) {
    await must('update', `sys/mounts/${mount}`, { type: 'kv', options: { version: '1' } });
    set.uuids.set(mount, String((await must('read', `sys/mounts/${mount}`))['uuid']));
    await must('update', `${mount}/always/old`, { value: 'from before the secondaries' });
  }
  await must('update', 'sys/policies/acl/app', { policy: APP_POLICY });
  await must('update', 'sys/auth/userpass', { type: 'userpass' });
  for (const { name } of set.regions) {
    for (const token_type of ['service', 'batch']) {
      const user = { password: PASSWORD, token_policies: ['app', GRANT_POLICY], token_type };
      await must('update', `auth/userpass/users/${name}-${token_type}`, user);
    }
  }
  await grant(set, machine, true);
  if (!(await filter(set, machine, 'deny', true))) throw new Error('the filter was refused');
}

/** Writes the policy `grant`, on any cluster. */
export async function grant(set: PerformanceSet, machine: Machine, isGranted: boolean): Promise<void> {
  const policy = `path "+/granted/*" { capabilities = ${isGranted ? '["create", "update"]' : '["read"]'} }`;
  const token = machine.rootTokens[0];
  const reply = await machine.call('update', `sys/policies/acl/${GRANT_POLICY}`, { token, body: { policy } });
  set.environment.note('operator', `grant ${isGranted} on ${machine.name}: ${describeReply(reply)}`);
}

/** Writes the filter of the filtered region. It never passes `eu`. */
export function filter(set: PerformanceSet, primary: Machine, mode: 'allow' | 'deny', passesFlex: boolean) {
  const fixed = mode === 'deny' ? ['eu/'] : ['all/', 'auth/userpass/'];
  const paths = passesFlex === (mode === 'allow') ? [...fixed, 'flex/'] : fixed;
  set.environment.note('operator', `${mode} ${paths.join(' ')}`);
  return command(set, primary, `primary/paths-filter/${set.filtered.name}`, { mode, paths });
}

/** Writes the filter of each paused secondary again, as it is. */
export async function resumePaused(set: PerformanceSet, primary: Machine): Promise<void> {
  const paused = dataOf(await primary.call('read', `${PERFORMANCE}/status`))['paused_secondaries'];
  for (const id of Array.isArray(paused) ? paused : []) {
    const path = `primary/paths-filter/${id}`;
    const shownFilter = await primary.call('read', `${PERFORMANCE}/${path}`, {
      token: primary.rootTokens[0],
    });
    if (succeeded(shownFilter)) await command(set, primary, path, dataOf(shownFilter));
  }
}

/** Joins the first cluster of `region` to the set, as far as is possible now. Returns whether it is a secondary with a root token. */
export async function enableSecondary(set: PerformanceSet, primary: Machine, region: Region) {
  const machine = region.world.machine(region.name);
  const mode = () => machine.vault?.core.replication.performance.mode();
  if (mode() === 'disabled') {
    region.activatedIn = set.epochOn(primary)?.id;
    const token = await activationToken(set, primary, region);
    machine.unsealKeys = [...new Set([...primary.unsealKeys, ...machine.unsealKeys])];
    if (token === undefined || !(await command(set, machine, 'secondary/enable', { token }))) return false;
  }
  // After a promotion, the initial sync under the ID of an earlier token waits for a decision.
  if (!set.environment.busy && (set.epochOn(primary)?.counter ?? 0) > 1) await resumePaused(set, primary);
  await until(region.world, INITIAL_SYNC_MS_MAX, () => mode() !== 'bootstrapping');
  return mode() === 'secondary' && (await generateRoot(machine));
}

/** Creates the mounts that the clients of a DR replication set use, and returns whether both exist. */
export async function mountLocally(machine: Machine): Promise<boolean> {
  const token = machine.rootTokens[0];
  for (const [at, mount] of Object.values(KV_MOUNTS).entries()) {
    if (succeeded(await machine.call('read', `sys/mounts/${mount}`, { token }))) continue;
    const body = { type: 'kv', local: true, options: { version: String(at + 1) } };
    if (!succeeded(await machine.call('update', `sys/mounts/${mount}`, { token, body }))) return false;
  }
  return true;
}

/** Makes `machine` follow `primary` without a wipe, whichever role it has. */
export async function rejoin(set: PerformanceSet, primary: Machine, machine: Machine): Promise<void> {
  if (set.modeOn(machine) !== 'secondary' && !(await command(set, machine, 'primary/demote'))) return;
  const token = await activationToken(set, primary, set.regionOf(machine));
  if (token !== undefined) await command(set, machine, 'secondary/update-primary', { token });
}

/** Of all clusters that serve and are performance primaries, the one with the newest epoch. */
export function primaryOf(set: PerformanceSet): Machine | undefined {
  const order = (machine: Machine) => {
    const { counter = 0, id = '' } = set.epochOn(machine) ?? {};
    return `${String(counter).padStart(6, '0')}${id}`;
  };
  return set.regions
    .flatMap((region) => set.activeIn(region) ?? [])
    .filter((machine) => set.modeOn(machine) === 'primary')
    .sort((x, y) => (order(x) < order(y) ? 1 : -1))[0];
}

/** Whether the status of `secondary` says that it is connected to `primary`, and in which state. */
export async function stateToward(set: PerformanceSet, primary: Machine, secondary: Machine) {
  const status = dataOf(await secondary.call('read', `${PERFORMANCE}/status`));
  const isConnected =
    status['connection_state'] === 'ready' &&
    String(status['primary_cluster_addr']).includes(primary.address);
  if (!isConnected)
    set.environment.note('operator', `${secondary.name}: ${status['problem'] ?? status['mode']}`);
  return isConnected ? String(status['state']) : undefined;
}

/** The ID stays the same, so that the filter of the region applies. */
async function activationToken(set: PerformanceSet, primary: Machine, { name: id }: Region) {
  await command(set, primary, 'primary/revoke-secondary', { id });
  const reply = await command(set, primary, 'primary/secondary-token', { id });
  return reply?.kind === 'answered' ? (reply.body['wrap_info'] as { token: string }).token : undefined;
}

/** Generates a root token. The primary's tokens are not valid on a secondary, but its key shares are. */
async function generateRoot(machine: Machine): Promise<boolean> {
  await machine.call('delete', 'sys/generate-root/attempt');
  const attempt = await machine.call('update', 'sys/generate-root/attempt');
  if (attempt.kind !== 'answered' || !succeeded(attempt)) return false;
  const body = { key: machine.unsealKeys[0], nonce: attempt.body['nonce'] };
  const done = await machine.call('update', 'sys/generate-root/update', { body });
  if (done.kind !== 'answered' || !succeeded(done)) return false;
  const otp = Buffer.from(String(attempt.body['otp']));
  const encoded = Buffer.from(String(done.body['encoded_token']), 'base64');
  machine.rootTokens = [String.fromCharCode(...encoded.map((byte, at) => byte ^ (otp[at] ?? 0)))];
  return true;
}
