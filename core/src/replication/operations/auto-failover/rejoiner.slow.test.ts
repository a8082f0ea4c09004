/** The old primary after an automatic failover, with complete servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import type { Json } from '../../../model/logical/request.ts';
import { SeveralNodes } from '../../../testing/several-nodes.ts';
import { DR, type Site } from '../../../testing/sites.ts';
import { isPrimary, witnessedPair } from '../../../testing/witnessed-pair.ts';
import { MemoryWitness } from '../../dr/witness/testing/memory-witness.ts';
import { MemoryNetwork } from '../../testing/memory-network.ts';

const rejoinOf = async (site: Site) => {
  const { rejoin } = await site.vault.core.replication.autoFailover.status();
  return `${rejoin?.state}: ${rejoin?.reason}`;
};

async function pair() {
  const world = await witnessedPair();
  const { sites, a, b, witness } = world;
  return {
    ...world,
    async takesOver(site: Site) {
      await sites.until(`${site.name} takes over`, () => isPrimary(site));
      await world.pass(500);
    },
    heal() {
      for (const each of Object.values(witness)) each.link = 'up';
      sites.network.heal(a.address, b.address);
    },
    shows: (text: RegExp) => sites.until(`a shows ${text}`, async () => text.test(await rejoinOf(a))),
    rejoined: (site: Site) =>
      sites.until(`${site.name} has rejoined`, async () => {
        const [report] = await site.vault.core.replication.workflows.reports();
        return report?.verb === 'follow' && report.state === 'done' && report.automatic === true;
      }),
  };
}

test('each old primary follows by itself and keeps its writes, and nothing is put back', async () => {
  const { sites, a, b, witness, cut, heal, takesOver, rejoined, armed, configure } = await pair();
  const [there, back] = [[a, b, witness.a] as const, [b, a, witness.b] as const];
  for (const [round, [from, to, ofFrom]] of [there, back, there].entries()) {
    ofFrom.link = 'down';
    cut();
    await sites.settle(from.write(`kv/data/lost${round}`, { data: { v: 1 } }));
    await takesOver(to);
    heal();
    await rejoined(from);
    assert.equal((await from.read(`${DR}/reports/latest`)).at('data.missing.stranded_sets.length'), 1);
    assert.equal((await to.read(`${DR}/reports/latest`)).at('data.missing.exact'), true);
    assert.equal((await sites.settle(to.read(`kv/data/lost${round}`))).status, 404);
    assert.equal(await from.status('auto_failover.last_failover.epoch'), round + 2);
    assert.match(String(await to.status('auto_failover.reason')), /cooldown/);
    await configure({ paused: false }, to);
    await armed(to);
  }
});

test('a rejoin is retried across restarts of both clusters', async () => {
  const { a, b, witness, isolate, heal, takesOver, shows, rejoined, restart } = await pair();
  isolate();
  await takesOver(b);
  witness.a.link = 'up';
  await shows(/^retrying: /);
  await restart(a);
  await restart(b);
  heal();
  await rejoined(a);
});

test('a former primary that was revoked stays fenced, until an operator rejoins it', async () => {
  const { sites, a, b, isolate, heal, takesOver, shows } = await pair();
  isolate();
  await takesOver(b);
  const id = String(await b.status('known_secondaries.0'));
  await sites.settle(b.write(`${DR}/primary/revoke-secondary`, { id }));
  heal();
  await shows(/^stopped: .* has revoked this cluster/);
  await sites.settle(a.write(`${DR}/follow`, { primary_token: a.keys.root }));
  assert.equal(await a.status('auto_failover.rejoin'), null);
});

test('after a manual failover nothing rejoins by itself', async () => {
  const { sites, b, shows } = await pair();
  await sites.settle(b.operate('promote'));
  await shows(/^stopped: .* promoted by an operator/);
  assert.deepEqual(await b.status('known_secondaries'), []);
});

test('a lost rekey stops the rejoin, which continues once the key shares are chosen', async () => {
  const { sites, a, b, isolate, heal, takesOver, shows, rejoined } = await pair();
  const started = await sites.settle(a.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }));
  isolate();
  // An isolated primary refuses the rekey otherwise.
  await sites.settle(a.write(`${DR}/safety/suspend`));
  await sites.settle(
    a.send('update', 'sys/rekey/update', { key: a.keys.unseal, nonce: started.text('nonce') }),
  );
  await takesOver(b);
  heal();
  await shows(/^stopped: .*rekey/);
  await sites.settle(a.write(`${DR}/lost-rekey/confirm`, { key: a.keys.unseal }));
  await rejoined(a);
});

test('the agreed credentials serve a switchover too, after which the pair arms again', async () => {
  const { sites, a, b, witness, cut, heal, takesOver, rejoined, armed } = await pair();
  await b.vault.core.replication.storeOperationToken('operation');
  await sites.settle(b.write(`${DR}/switchover`, {}, 'operation'));
  await armed(b);
  witness.b.link = 'down';
  cut();
  await takesOver(a);
  heal();
  await rejoined(b);
});

test('the new primary may change its keys while the old one is away', async () => {
  const { sites, a, b, isolate, heal, takesOver, rejoined, restart } = await pair();
  isolate();
  await takesOver(b);
  await sites.settle(b.write('sys/rotate'));
  const started = await sites.settle(b.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }));
  const share = { key: a.keys.unseal, nonce: started.text('nonce') };
  const rekeyed = await sites.settle(b.write('sys/rekey/update', share));
  await restart(a);
  heal();
  await rejoined(a);
  a.keys = { ...a.keys, unseal: rekeyed.text('keys.0') };
  await restart(a);
  await sites.inSync(b, a);
});

test('a rejoin that a restart interrupts finishes its report, and an old disk rejoins again', async () => {
  const { sites, a, b, isolate, heal, takesOver, rejoined, restart } = await pair();
  isolate();
  await takesOver(b);
  const image = a.volume.crashed();
  heal();
  await sites.until('a is demoted', () => !isPrimary(a));
  isolate();
  await restart(a);
  assert.equal((await a.read(`${DR}/reports/latest`)).at('data.state'), 'interrupted');
  heal();
  await rejoined(a);
  await restart(a, image);
  await rejoined(a);
});

test('other nodes than those that made the agreement finish the rejoin', async (t) => {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const witness = new MemoryWitness();
  const begin = async (prefix: string, store: MemoryWitness) => {
    const cluster = new SeveralNodes({ env, prefix, network: (address) => network.at(address) });
    t.after(() => cluster.close());
    cluster.witness = store;
    await cluster.begin(2);
    return cluster;
  };
  const [a, b] = [await begin('a', witness), await begin('b', witness.client())];
  const activeOf = (cluster: SeveralNodes) => cluster.active() ?? assert.fail('no active node');
  const replicationOf = (cluster: SeveralNodes) => cluster.active()?.vault.core.replication;
  const post = async (cluster: SeveralNodes, path: string, body: Json = {}) => {
    const { status, json } = await cluster.settle(
      cluster.call(activeOf(cluster), 'update', `${DR}/${path}`, body),
    );
    assert.equal(status, 200, String(json['errors']));
    return json['data'] as Json;
  };
  const links = (change: 'cut' | 'heal') => {
    for (const one of a.nodes)
      for (const other of b.nodes) network[change](`${one.name}.test:8201`, `${other.name}.test:8201`);
  };
  await post(a, 'primary/enable');
  const key = await post(b, 'secondary/generate-public-key');
  await post(b, 'secondary/enable', await post(a, 'primary/secondary-token', { id: 'b', ...key }));
  await b.until('b streams', async () => (await replicationOf(b)?.status())?.state === 'stream-wals');
  await post(a, 'auto-failover', { mode: 'on' });
  await a.until('armed', () => replicationOf(a)?.witness.view().armed === true);
  b.keys = a.keys;
  for (const node of b.nodes.slice(1)) await b.unseal(node);

  witness.link = 'down';
  links('cut');
  await b.until('b takes over', () => b.active()?.state === 'active');
  witness.link = 'up';
  await a.until('a is fenced', () => a.active()?.state === 'fenced');
  for (const cluster of [a, b]) await cluster.settle(activeOf(cluster).vault.close());
  links('heal');
  await a.until(
    'a has rejoined',
    async () => (await replicationOf(a)?.workflows.reports())?.[0]?.state === 'done',
  );
  assert.deepEqual([activeOf(a).name, activeOf(a).state, activeOf(b).name], ['a2', 'dr-secondary', 'b2']);
});
