import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOOK_EVENT_TYPES, type HookEvent } from '@holdfast/api/hooks';
import { utf8 } from '../base/bytes.ts';
import { orAborted } from '../base/scope.ts';
import type { Hook } from '../replication/operations/hooks/edge.ts';
import { snapshotOf } from '../replication/testing/snapshot.ts';
import { restore } from '../testing/performance/steps.ts';
import { Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../testing/sites.ts';

const TOKEN = 'hvs.an-operation-token';

/** Each site has the hooks `all` and `dns`, which takes only `dr.promote`. They are known here as `a/all` and so on. */
class HookedSites extends Regions {
  readonly faults = new Map<string, 'fails' | 'hangs'>();
  readonly attempts: (HookEvent & { to: string; ok: boolean; at: number })[] = [];
  readonly #edges = new Map<string, { hooks: readonly Hook[] }>();
  startsWithHooks = true;
  publicSite: Site | undefined;

  constructor() {
    super();
    const readHealth = async () => {
      const { status, json } = await (this.publicSite?.read('sys/health') ??
        Promise.reject(new Error('no route')));
      return { status, body: utf8(JSON.stringify(json)) };
    };
    this.hookEdgeOf = (site) => {
      const hooks = [this.#hook(site, 'all', HOOK_EVENT_TYPES), this.#hook(site, 'dns', ['dr.promote'])];
      const edge = {
        hooks: this.startsWithHooks ? hooks : [],
        publicAddress: { url: 'https://vault.test', readHealth },
      };
      this.#edges.set(site, edge);
      return edge;
    };
  }

  /** Leaves the site only the hook `dns`, known here as `target/dns`, or none. */
  reload(site: Site, target?: string): void {
    const edge = this.#edges.get(site.name) ?? assert.fail('no such site');
    edge.hooks = target === undefined ? [] : [this.#hook(target, 'dns', ['dr.promote'])];
    site.vault.core.replication.hooks.reload();
  }

  #hook(site: string, name: string, events: Hook['events']): Hook {
    const to = `${site}/${name}`;
    const run: Hook['run'] = async (event, signal) => {
      const fault = this.faults.get(to);
      this.attempts.push({ ...event, to, ok: fault === undefined, at: this.env.clock.monotonic() });
      if (fault === 'hangs') await orAborted(new Promise(() => undefined), signal).catch(() => undefined);
      return { error: fault ? 'exit status 1' : null, output: 'private' };
    };
    return { name, type: 'exec', events, run };
  }

  /** Returns what the hook has accepted after another `ms`. */
  async received(hook: string, ms = 2500): Promise<string> {
    for (let left = ms; left > 0; left -= 500) await this.env.clock.advance(500);
    const accepted = this.attempts.filter(({ to, ok }) => to === hook && ok);
    return accepted.map(({ type, epoch }) => `${type} ${epoch}`).join(', ');
  }

  async restart(site: Site): Promise<void> {
    await this.settle(site.restart());
    await this.settle(site.write('sys/unseal', { key: site.keys.unseal }));
  }

  async run(site: Site, path: string, body = {}) {
    await site.vault.core.replication.storeOperationToken(TOKEN);
    return this.settle(site.write(`${DR}/${path}`, body, TOKEN));
  }
}

async function pair(failing?: string) {
  const sites = new HookedSites();
  if (failing) sites.faults.set(failing, 'fails');
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  return { sites, a, b };
}

const deliveries = async (site: Site, ...fields: string[]) =>
  (await site.read(`${DR}/hooks`)).rows('data.deliveries', ...fields);

test('each DR role change gives one event, and a restart gives none', async () => {
  const { sites, a, b } = await pair();
  await sites.settle(b.operate('promote'));
  await sites.until('a is fenced', () => a.vault.core.replication.fenced());
  const followed = await sites.run(a, 'follow', { primary_token: a.keys.root });
  assert.deepEqual(followed.rows('data.hooks', 'event'), ['dr.demote', 'dr.follow']);
  await sites.run(a, 'switchover');
  await sites.inSync(a, b);
  await sites.restart(a);
  await sites.settle(b.operate('disable'));
  assert.equal(
    await sites.received('a/all'),
    'dr.enable 1, dr.fence 1, dr.demote 1, dr.follow 2, dr.promote 3',
  );
  assert.equal(
    await sites.received('b/all'),
    'dr.follow 1, dr.promote 2, dr.demote 2, dr.follow 3, dr.disable 3',
  );
  assert.equal(await sites.received('b/dns'), 'dr.promote 2');
  assert.partialDeepStrictEqual(
    sites.attempts.find(({ to }) => to === 'b/dns'),
    { set: await a.status('cluster_id'), sequence: 2, role: 'primary', api_address: 'https://b.test:8200' },
  );
});

test('each role change of performance replication gives one event', async () => {
  const sites = new HookedSites();
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  await sites.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await sites.received('a/all');
  await sites.join(a, b);
  await sites.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  await sites.received('a/all');
  await sites.follow(b, a);
  await sites.settle(b.write(`${PERFORMANCE}/primary/demote`));
  await sites.settle(a.write(`${PERFORMANCE}/secondary/disable`));
  const received = async (hook: string) => (await sites.received(hook)).replaceAll('performance.', '');
  assert.equal(await received('a/all'), 'enable 1, fence 1, demote 1, follow 2, disable 2');
  assert.equal(await received('b/all'), 'follow 1, promote 2, demote 2');
});

test('a hung hook holds up neither the promotion nor another hook, and is repeated after a restart', async () => {
  const { sites, a, b } = await pair();
  await sites.part(a, b);
  sites.faults.set('b/all', 'hangs');
  await sites.settle(b.operate('promote'));
  assert.equal(await sites.received('b/dns'), 'dr.promote 2');
  sites.faults.clear();
  await sites.restart(b);
  assert.equal(await sites.received('b/all'), 'dr.follow 1, dr.promote 2');
  const ids = sites.attempts.filter(({ epoch }) => epoch === 2).map(({ id }) => id);
  assert.deepEqual([ids.length, new Set(ids).size], [3, 1]);
});

test('a promotion that was committed but never journalled is delivered by the next process', async () => {
  const { sites, a, b } = await pair();
  const { hookEdgeOf } = sites;
  await sites.part(a, b);
  sites.hookEdgeOf = undefined;
  await sites.restart(b);
  await sites.settle(b.operate('promote'));
  sites.hookEdgeOf = hookEdgeOf;
  await sites.restart(b);
  assert.equal(await sites.received('b/dns'), 'dr.promote 2');
});

test('retries back off and raise the gauge, until a newer epoch cancels even one that hangs', async () => {
  const { sites, b } = await pair('b/all');
  assert.equal(await sites.received('b/all', 7000), '');
  const times = sites.attempts.filter(({ to }) => to === 'b/all').map(({ at }) => at);
  assert.deepEqual(
    times.map((at) => Math.round((at - (times[0] ?? 0)) / 1000)),
    [0, 1, 3, 7],
  );
  const raised = sites.env.metrics.measurements.filter(
    ({ name, value }) => name.endsWith('hook.failing') && value,
  );
  assert.deepEqual([...new Set(raised.map(({ labels }) => labels['hook']))], ['all']);
  sites.faults.set('b/all', 'hangs');
  await sites.received('b/all', 8000);
  sites.faults.clear();
  await sites.settle(b.operate('promote'));
  assert.equal(await sites.received('b/all', 500), 'dr.promote 2');
  assert.equal((await deliveries(b, 'event', 'state', 'attempts')).at(-1), 'dr.follow superseded 5');
});

for (const outage of ['partitioned', 'restarted']) {
  test(`a replaced primary that was ${outage} never claims its old role`, async () => {
    const { sites, a, b } = await pair('a/all');
    await sites.part(a, b);
    await sites.settle(b.operate('promote'));
    sites.faults.clear();
    if (outage === 'restarted') await sites.restart(a);
    assert.equal(await sites.received('a/all', 15_000), '');
    assert.match(String(await deliveries(a, 'error')), /waiting for the secondary "b"/);
    sites.network.heal(a.address, b.address);
    await sites.until('a is fenced', () => a.vault.core.replication.fenced());
    assert.equal(await sites.received('a/all'), 'dr.fence 1');
  });
}

for (const end of ['a restart', '15 minutes']) {
  test(`a switchover's promotion is retried without the former primary, but not after ${end}`, async () => {
    const { sites, a, b } = await pair('b/dns');
    sites.faults.set('b/all', 'fails');
    await sites.run(b, 'switchover');
    await sites.inSync(b, a);
    await sites.settle(a.vault.close());
    assert.equal(await sites.received('b/dns'), '');
    sites.faults.delete('b/dns');
    assert.equal(await sites.received('b/dns', 10_000), 'dr.promote 2');
    if (end === 'a restart') await sites.restart(b);
    else sites.env.clock.setNow(sites.env.clock.now() + 900_000);
    sites.faults.clear();
    assert.doesNotMatch(await sites.received('b/all', 35_000), /promote/);
    assert.match(String(await deliveries(b, 'error')), /waiting for the secondary/);
  });
}

test('a primary that hears from its secondary repeats its claim', async () => {
  const { sites, a } = await pair('a/all');
  sites.faults.clear();
  await sites.restart(a);
  assert.equal(await sites.received('a/all'), 'dr.enable 1');
});

test('a pending event outlasts the removal of its hook, and goes to the reloaded one', async () => {
  const { sites, b } = await pair('b/dns');
  await sites.settle(b.operate('promote'));
  await sites.received('b/dns');
  sites.reload(b);
  sites.faults.clear();
  assert.equal(await sites.received('b/dns'), '');
  assert.ok(
    !sites.env.metrics.measurements.some(({ name, value }) => name.endsWith('hook.failing') && value),
  );
  sites.reload(b, 'new');
  sites.reload(b, 'new');
  assert.equal(await sites.received('new/dns'), 'dr.promote 2');
});

test('a reload ends a backoff, and lets a running attempt go on', async () => {
  const { sites, b } = await pair('b/dns');
  await sites.settle(b.operate('promote'));
  await sites.received('b/dns', 8000);
  sites.faults.set('slow/dns', 'hangs');
  for (const target of ['slow', 'next']) {
    sites.reload(b, target);
    await sites.received('b/dns', 500);
    assert.equal(sites.attempts.at(-1)?.to, 'slow/dns');
  }
});

test('the first hook of a running node gets the next role change', async () => {
  const { sites, b } = await pair();
  sites.startsWithHooks = false;
  await sites.restart(b);
  sites.reload(b, 'new');
  await sites.settle(b.operate('promote', { force: true }));
  assert.equal(await sites.received('new/dns'), 'dr.promote 2');
});

for (const source of ['primary', 'secondary']) {
  test(`a cluster restored from a ${source}'s snapshot says so, once clients reach no other primary`, async () => {
    const { sites, a, b } = await pair();
    const snapshot = await sites.settle(snapshotOf((source === 'primary' ? a : b).vault.core));
    await sites.settle(a.vault.close());
    await sites.settle(b.operate('promote'));
    await sites.received('b/dns');
    sites.publicSite = b;
    const c = await sites.add('c');
    sites.network.cut(b.address, c.address);
    await restore(sites, c, snapshot, true);
    await sites.settle(c.write('sys/unseal', { key: a.keys.unseal }));
    if (source === 'secondary') await sites.run(c, 'secondary/promote', { force: true });
    assert.equal(await sites.received('c/dns', 5000), '');
    assert.match(String(await deliveries(c, 'error')), /reaches another primary/);
    sites.publicSite = undefined;
    assert.equal(await sites.received('c/dns', 10_000), 'dr.promote 2');
    const [lost, restored] = sites.attempts.filter(({ to }) => to.endsWith('/dns'));
    assert.deepEqual([lost?.restored, restored?.restored], [false, true]);
    assert.ok(Number(restored?.epoch_time_ms) > Number(lost?.epoch_time_ms));
  });
}

test('a restored primary that gets its first hook later announces itself', async () => {
  const sites = new HookedSites();
  sites.startsWithHooks = false;
  const [a, c] = [await sites.add('a'), await sites.add('c')];
  await a.write(`${DR}/primary/enable`);
  const snapshot = await sites.settle(snapshotOf(a.vault.core));
  await sites.settle(a.vault.close());
  await restore(sites, c, snapshot, true);
  await sites.settle(c.write('sys/unseal', { key: a.keys.unseal }));
  await sites.received('c/dns');
  sites.reload(c, 'c');
  assert.equal(await sites.received('c/dns'), 'dr.promote 2');
});

test('the journal keeps the last 64 events, also through an initial sync', async () => {
  const { sites, a } = await pair();
  const c = await sites.add('c');
  for (let n = 0; n < 66; n++) await sites.settle(c.write(`${DR}/primary/${n % 2 ? 'disable' : 'enable'}`));
  await sites.enable(a, c);
  await sites.restart(c);
  const kept = await deliveries(c, 'sequence', 'event');
  assert.deepEqual([kept.length, kept[0]], [64, '67 dr.follow']);
});

test('the report shows each hook without its output, and where the public address leads now', async () => {
  const { sites, a, b } = await pair('b/dns');
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  await sites.received('b/all');
  for (const [site, state] of [
    [undefined, 'unknown'],
    [a, 'elsewhere'],
    [b, 'reaches'],
  ] as const) {
    sites.publicSite = site;
    const report = await b.read(`${DR}/reports/latest`);
    assert.equal(report.at('data.public_address.state'), state);
    assert.match(report.text('data.text'), /delivered +all .*\n +retrying +dns .*exit status 1/);
    assert.equal(
      report.text('data.text').includes('Keep clients on https://vault.test'),
      state !== 'reaches',
    );
    assert.doesNotMatch(JSON.stringify([report.json, (await b.read(`${DR}/hooks`)).json]), /private/);
  }
});

test('a role change names the public address for clients before it has been checked', async () => {
  const { sites, b } = await pair();
  const text = (await sites.run(b, 'switchover')).text('data.text');
  assert.match(text, /Keep clients on https:\/\/vault\.test/);
  assert.doesNotMatch(text, /Point clients/);
});

test('a test on a secondary needs an operation token, claims no role and is not journalled', async () => {
  const { sites, b } = await pair('b/dns');
  assert.equal((await b.send('update', `${DR}/hooks/test`)).status, 403);
  const tested = await sites.run(b, 'hooks/test');
  assert.equal(tested.at('data.ok'), false);
  assert.deepEqual(tested.rows('data.results', 'hook', 'ok', 'output'), [
    'all true private',
    'dns false private',
  ]);
  assert.equal(sites.attempts.at(-1)?.role, 'test');
  assert.equal((await b.send('update', `${DR}/hooks/test`, { name: 'other' }, TOKEN)).status, 400);
  assert.deepEqual(await deliveries(b, 'event'), ['dr.follow']);
});

test('a batch token with the policy of the manual tests the hooks of a secondary', async () => {
  const { sites, a, b } = await pair();
  await a.write('sys/policy/hooks', {
    policy: 'path "sys/replication/dr/hooks/test" { capabilities = ["update", "sudo"] }',
  });
  const created = await sites.settle(
    a.write('auth/token/create-orphan', { type: 'batch', policies: ['hooks'] }),
  );
  await sites.inSync(a, b);
  const tested = await sites.settle(b.write(`${DR}/hooks/test`, {}, created.text('auth.client_token')));
  assert.equal(tested.at('data.ok'), true);
});
