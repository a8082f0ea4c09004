/** DR replication as an operator drives it. Secondaries run on the core of the load. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyJson } from '../../tools/cluster/api.ts';
import type { Run } from '../measurement.ts';
import { type Peer, Server } from './server.ts';

const DR = 'sys/replication/dr';

export function freshSecondary(run: Run, peer?: Peer): Promise<Server> {
  return Server.fresh(run, 'secondary', { cores: run.cores.load, ...(peer && { peer }) });
}

export async function enablePrimary(server: Server): Promise<void> {
  await server.client.call('POST', `${DR}/primary/enable`, {});
}

export async function statusOf(server: Server): Promise<AnyJson> {
  return (await server.client.json('GET', `${DR}/status`)).data;
}

/** Returns the index of the primary's last WAL entry. */
export async function headOf(primary: Server): Promise<number> {
  return (await primary.client.json('GET', 'sys/leader')).last_wal;
}

/**
 * Polls the status until `holds` is true. The interval grows, so the timing error stays near 1% and the polls cost the server
 * little.
 */
export async function untilStatus(server: Server, holds: (status: AnyJson) => boolean): Promise<AnyJson> {
  const begun = performance.now();
  for (;;) {
    const status = await statusOf(server);
    if (holds(status)) return status;
    await sleep(5 + (performance.now() - begun) / 100);
  }
}

/** Generates the activation token. The returned function enables the secondary, and waits until it streams. */
export async function invite(primary: Server, secondary: Server): Promise<() => Promise<void>> {
  const id = `at-${secondary.node.apiPort}`;
  const { token } = (await primary.client.json('POST', `${DR}/primary/secondary-token`, { id })).wrap_info;
  return async () => {
    await secondary.client.call('POST', `${DR}/secondary/enable`, {
      token,
      ca_file: primary.node.tls.caFile,
    });
    await untilStatus(secondary, ({ mode, state, connection_state: link }) => {
      if (mode === 'disabled') throw new Error('the secondary gave up its first copy');
      return mode === 'secondary' && state === 'stream-wals' && link === 'ready';
    });
    secondary.keys = primary.keys;
  };
}

/** A new secondary that streams. */
export async function secondaryOf(run: Run, primary: Server, peer?: Peer): Promise<Server> {
  const secondary = await freshSecondary(run, peer);
  await (await invite(primary, secondary))();
  return secondary;
}

/** Throws unless both have the same Merkle root at the same WAL index. A timing is valid only if the copy is correct. */
export async function expectEqual(primary: Server, secondary: Server): Promise<void> {
  for (;;) {
    const [ours, theirs] = [await statusOf(primary), await statusOf(secondary)];
    if (ours.last_wal !== theirs.last_wal) await sleep(20);
    else if (typeof ours.merkle_root === 'string' && ours.merkle_root === theirs.merkle_root) return;
    else throw new Error(`the secondary differs from its primary at record ${ours.last_wal}`);
  }
}

/** A batch token with which a secondary of this primary can be promoted. */
export async function failoverToken({ client }: Server): Promise<string> {
  const policy = `path "${DR}/secondary/promote" { capabilities = ["update"] }`;
  await client.call('PUT', 'sys/policies/acl/failover', { policy });
  const wish = { policies: ['failover'], type: 'batch', ttl: '24h' };
  return (await client.json('POST', 'auth/token/create-orphan', wish)).auth.client_token;
}

export async function promote(secondary: Server, token: string): Promise<void> {
  await secondary.client.call('POST', `${DR}/secondary/promote`, { dr_operation_token: token });
}
