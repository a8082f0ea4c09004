import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../../base/scope.ts';
import { applicableQuota, QuotaIndex } from '../../../model/mounts/quota-index.ts';
import type { LeaseQuota } from '../../../model/mounts/quotas.ts';
import { type LeaseSource, LeaseTally, subjectOfLease } from './lease-tally.ts';

const PATHS = ['auth/a/login', 'auth/b/login', 'db/creds/x', 'db/creds/y'];
const QUOTAS: readonly LeaseQuota[] = [
  ...['', 'auth/a/', 'auth/a/login', 'db/', 'db/creds/*', 'db/creds/x'].map((path) => ({ path })),
  ...['web', 'ci'].map((role) => ({ path: 'auth/a/', role })),
].map((scope, at) => ({ ...scope, name: String(at), maxLeases: 1 }));

/** Leases and rules change at every point where the tally waits. */
function world(seed: number) {
  let state = seed;
  const below = (max: number) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % max;
  };
  const tally = new LeaseTally();
  const leases = new Map<string, string>();
  const create = () => {
    const [id, role = ''] = [`${PATHS[below(4)]}/${below(2 ** 30)}`, ['web', 'ci', 'other'][below(3)]];
    if (leases.has(id)) return;
    leases.set(id, role);
    tally.changed(id, true, below(4) === 0 ? undefined : role);
  };
  const churn = () => {
    const ids = [...leases.keys()];
    for (let n = 0; n < 5; n++) {
      const id = ids[below(ids.length)] ?? '';
      if (leases.delete(id)) tally.changed(id, false);
      create();
    }
  };
  const source: LeaseSource = {
    async page(prefix, after = '', limit) {
      churn();
      const page = [...leases.keys()]
        .filter((id) => id.startsWith(prefix) && id > after)
        .sort()
        .slice(0, limit);
      churn();
      return page;
    },
    async roles(ids) {
      const roles = ids.map((id) => leases.get(id) ?? '');
      churn();
      return roles;
    },
  };
  const check = () => {
    const index = new QuotaIndex(tally.rules.quotas);
    const chosen = [...leases].map(([id, role]) => applicableQuota(index.covering(subjectOfLease(id)), role));
    for (const quota of index.quotas.filter((one) => tally.isExact(one)))
      assert.equal(
        tally.count(quota),
        chosen.filter((one) => one === quota).length,
        `${seed}: ${quota.name}`,
      );
  };
  const change = () => tally.follow(QUOTAS.filter(() => below(2) === 0));
  return { tally, source, below, create, check, change };
}

test('a count that is called exact is exact, whatever changes while the leases are scanned', async () => {
  for (const seed of [1, 2]) {
    const { tally, source, below, create, check, change } = world(seed);
    for (let n = 0; n < 2300; n++) create();
    let changes = 8;
    const step = () => {
      if (below(8) === 0) check();
      if (below(10) === 0 && changes-- > 0) change();
    };
    while (changes-- > 0) {
      change();
      await tally.catchUp(source, async () => undefined, createScope().signal, step);
      assert.ok(tally.rules.quotas.every((quota) => tally.isExact(quota)));
      check();
    }
  }
});

test('a new quota reads only its own leases, a new limit none, and each page yields', async () => {
  const { tally, source, create } = world(3);
  for (let n = 0; n < 2300; n++) create();
  const steps: string[] = [];
  const reading: LeaseSource = {
    ...source,
    page: (prefix, ...rest) => {
      steps.push(`read ${prefix}`);
      return source.page(prefix, ...rest);
    },
  };
  const follow = async (...paths: string[]) => {
    tally.follow(paths.map((path) => ({ path, name: path, maxLeases: steps.length })));
    await tally.catchUp(
      reading,
      async () => void steps.push('yield'),
      createScope().signal,
      () => undefined,
    );
    return steps.splice(0).join();
  };
  assert.equal(await follow(''), 'yield,read ,yield,read ,yield,read ,yield');
  assert.equal(await follow('', 'db/creds/x'), 'yield,read db/creds/x/,yield');
  assert.equal(await follow('', 'db/creds/x'), 'yield');
});
