/** HAProxy in front of the cluster port of two sites: `primary_cluster_addr` names it, and it routes to the primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Cleanup, follow, rejoin, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { Load } from '../../../tools/cluster/load.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { startHaproxy } from '../../../tools/cluster/production/balancer.ts';
import { settled } from '../../../tools/cluster/settled.ts';

/** Writes that are tried after the old primary has learnt of its successor. */
const LATE_WRITES = 20;

/**
 * As operators configure it: the healthy primary gets the connections, and a server that is down loses its own. `inter` also
 * bounds the TLS handshake of a check, which takes longer than usual on a busy machine.
 */
function configuration(port: number, asked: number, sites: readonly Site[]): string {
  const servers = sites.map(
    ({ node }) =>
      `  server ${node.name} ${node.host}:${node.clusterPort} check port ${node.apiPort} check-ssl verify none inter 2s fall 1 rise 1 on-marked-down shutdown-sessions`,
  );
  const names = sites.map(
    ({ node: { name } }) =>
      `  http-request return status 200 content-type text/plain string ${name} if { srv_is_up(cluster/${name}) } { nbsrv(cluster) eq 1 }`,
  );
  return `defaults
  mode tcp
  timeout connect 2s
  timeout client 1m
  timeout server 1m
  timeout check 10s

listen cluster
  bind 127.0.0.1:${port}
  option httpchk GET /v1/sys/health
  http-check expect status 200
  http-check expect string \\"replication_dr_mode\\":\\"primary\\"
${servers.join('\n')}

frontend asked
  mode http
  bind 127.0.0.1:${asked}
${names.join('\n')}
`;
}

type Balancer = {
  readonly address: string;
  /** Waits until it sends connections only to `site`. */
  readonly leadsTo: (site: Site) => Promise<void>;
};

async function startBalancer(t: Cleanup, port: number, sites: readonly Site[]): Promise<Balancer> {
  const asked = await freePort();
  await startHaproxy(t, configuration(port, asked, sites));
  return {
    address: `https://127.0.0.1:${port}`,
    leadsTo: async ({ node }) => {
      await until(`the balancer leads to ${node.name}`, async () => {
        const answer = await fetch(`http://127.0.0.1:${asked}/`).catch(() => undefined);
        return (await answer?.text()) === node.name;
      });
    },
  };
}

/** Restarts the old primary `site` while writing to it continuously. Returns the statuses of the writes. */
async function returnUnderLoad(site: Site): Promise<ReadonlyMap<number, number>> {
  const statuses = new Map<number, number>();
  const write = async () => {
    const { status } = await site.put('late', 'v');
    statuses.set(status, (statuses.get(status) ?? 0) + 1);
  };
  await site.node.start();
  const load = new Load().repeat(write);
  await site.unseal();
  await until('the old primary knows of its successor', async () => (await site.drStatus()).fenced !== null);
  await load.stop();
  for (let i = 0; i < LATE_WRITES; i++) await write();
  return statuses;
}

/** `clusterAddr` is what the sites advertise: their own address, or that of the balancer as well. */
async function failoverAndBack(t: Cleanup, clusterAddr: 'own' | 'balancer'): Promise<void> {
  const port = await freePort();
  const options = clusterAddr === 'balancer' ? { advertisedCluster: `127.0.0.1:${port}` } : {};
  const [a, b] = await Promise.all([startSite(t, 'a', options), startSite(t, 'b', options)]);
  const { address, leadsTo } = await startBalancer(t, port, [a, b]);
  await a.mountSecrets();
  await a.must('POST', 'sys/replication/dr/primary/enable', { primary_cluster_addr: address });
  await leadsTo(a);
  await follow(a, b, 'b');
  const status = await b.drStatus();
  assert.equal(status.primary_cluster_addr, address);
  const own = clusterAddr === 'own' ? [`https://${a.node.host}:${a.node.clusterPort}`] : [];
  assert.deepEqual(status.known_primary_cluster_addrs, [address, ...own]);

  await a.put('kept', 'v');
  await settled(a, b);
  for (const [lost, successor, round] of [
    [a, b, 1],
    [b, a, 2],
  ] as const) {
    await lost.node.stop('SIGKILL');
    await successor.promote(undefined, { primary_cluster_addr: address });
    assert.equal((await successor.put(`round/${round}`, 'v')).status, 200);
    // Without addresses of their own, the two cannot reach each other before the balancer's next check.
    if (clusterAddr === 'balancer') await leadsTo(successor);
    const statuses = await returnUnderLoad(lost);
    assert.deepEqual([...statuses.keys()], [503], `${lost.node.name} acknowledges nothing`);
    await leadsTo(successor);
    await rejoin(lost, successor, `${lost.node.name}-${round}`);
    assert.equal(await successor.get('kept'), 'v');
  }
}

test('an old primary that returns behind a load balancer acknowledges no write', async (t) => {
  await failoverAndBack(t, 'own');
});

test('nor does one that others know by the address of the balancer only', async (t) => {
  await failoverAndBack(t, 'balancer');
});
