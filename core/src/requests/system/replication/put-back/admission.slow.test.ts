import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../../model/logical/request.ts';
import { putReview } from '../../../../replication/skeleton/stranded/review.ts';
import { snapshotOf } from '../../../../replication/testing/snapshot.ts';
import { restore } from '../../../../testing/performance/steps.ts';
import { waitingRestrictions } from '../../../../testing/put-back.ts';
import { dropWal, RecoveryWorld } from '../../../../testing/recovery.ts';
import { DR, type Site, Sites } from '../../../../testing/sites.ts';
import { applyRestrictions } from '../stranded/narrow.ts';

type Act = (site: Site, world: RecoveryWorld) => Promise<unknown>;

const ALL = 'create read update delete list sudo';
const ON_CALL = {
  [`${DR}/put-back*`]: 'read update sudo',
  '*': 'recover sudo',
};

const policy = (site: Site, name: string, ...paths: string[]) =>
  site.write(name.replace(/[^/]*$/, 'sys/policies/acl/$&'), {
    policy: paths.map((path) => `path "${path}" { capabilities = ["read", "update"] }`).join('\n'),
  });
const move = (site: Site, from: string, to: string) => site.write('sys/remount', { from, to });
const holder = async (site: Site, ...policies: string[]) =>
  (await site.write('auth/token/create', { policies })).text('auth.client_token');
const reads = async (site: Site, path: string, token?: string) =>
  (await site.send('read', path, {}, token)).at('data.v');

const policyStates = (rows: readonly string[]) =>
  rows.filter((row) => row.startsWith('sys/policies/')).map((row) => row.split('/').at(-1));

/** Stores a review of the set that `former` is going to keep. */
function markReviewed({ vault: { core } }: Site, former: Site): Promise<void> {
  const { index, hash } = former.vault.core.barrier.ledger.head();
  const set = {
    id: `${index}-${hash.slice(0, 16)}`,
    from: core.barrier.ledger.epochs().at(-1)?.fromIndex ?? 0,
    complete: true,
  };
  return core.store.transact(async (tx) =>
    putReview(tx, set, { keys: [], revocations: [], disabled: [], hasFailures: false, isEmpty: false }),
  );
}

/**
 * A crash failover between sites with the tenants shop and payroll, and a KV mount in shop. The rejoin applies no
 * restriction, so that the order of put-back alone decides, as it does after a restore that revives credentials.
 */
async function failover(story: { readonly before?: Act; readonly lost: Act; readonly since?: Act }) {
  const world = new RecoveryWorld();
  const { a, b } = await Sites.pair({}, world);
  for (const name of ['shop', 'payroll']) await a.write(`sys/namespaces/${name}`);
  await a.write('shop/sys/mounts/secret', { type: 'kv' });
  const onCall = await world.token(a, ON_CALL);
  await story.before?.(a, world);
  await world.part(a, b);
  await story.lost(a, world);
  await world.settle(b.operate('promote'));
  await story.since?.(b, world);
  await world.settle(a.write(`${DR}/primary/demote`));
  await markReviewed(b, a);
  await world.rejoin(b, a);
  const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
  const list = async (...fields: string[]) => (await b.read(set)).rows('data.writes', 'path', ...fields);
  const putBack = async (body: Json, token: string | undefined = onCall) =>
    (await b.send('update', set, body, token)).rows('data.results', 'path', 'result');
  const withCas = async (path: string, token?: string, more: Json = {}) => {
    const cas = (await list('cas')).find((row) => row.startsWith(`${path} `))?.split(' ')[1];
    return putBack({ paths: [path], cas: { [path]: cas }, ...more }, token);
  };
  /** Applies what only narrows access, and puts back the other restrictions that have no conflict. */
  const restrict = async () => {
    for (const stranded of (await b.vault.core.replication.surveyStranded()).sets)
      await applyRestrictions(b.vault.core, stranded);
    const paths = await waitingRestrictions(b);
    return paths.length === 0 ? [] : putBack({ paths });
  };
  return { world, b, root: b.keys.root, list, putBack, withCas, restrict };
}

test('a write that follows a lost move is listed where it was written, and waits for the move', async () => {
  const { b, root, list, putBack, withCas } = await failover({
    async lost(a) {
      await a.write('shop/secret/own', { v: 'shop' });
      await move(a, 'shop/secret', 'payroll/secret');
      await a.write('payroll/secret/bank', { v: 'payroll' });
    },
  });
  assert.deepEqual(await list('state'), [
    'sys/remount conflict',
    'shop/secret/own ready',
    'payroll/secret/bank conflict',
  ]);
  await putBack({ all: true });
  await putBack({ all: true, prefix: 'shop/' }, root);
  for (const token of [undefined, root])
    assert.deepEqual(await withCas('payroll/secret/bank', token), ['payroll/secret/bank conflict']);
  assert.deepEqual(
    [await reads(b, 'shop/secret/own'), await reads(b, 'shop/secret/bank')],
    ['shop', undefined],
  );

  assert.deepEqual(await withCas('sys/remount'), ['sys/remount put-back']);
  assert.deepEqual(await putBack({ all: true, prefix: 'payroll/secret/b' }), [
    'payroll/secret/bank put-back',
  ]);
  assert.equal(await reads(b, 'payroll/secret/bank'), 'payroll');
});

test('a write to a mount that this cluster has moved needs rights over both places, and the destination', async () => {
  const { world, b, list, putBack } = await failover({
    lost: (a) => a.write('shop/secret/own', { v: 'shop' }),
    since: (b) => move(b, 'shop/secret', 'payroll/secret'),
  });
  assert.match(String(await list('reason')), /^shop\/secret\/own .* pass -to=payroll\/secret\/$/);
  const admin = (...paths: string[]) =>
    world.token(b, { ...ON_CALL, ...Object.fromEntries(paths.map((path) => [path, ALL])) });
  const both = await admin('shop/*', 'payroll/*');
  const to = 'payroll/secret';
  for (const [body, token] of [
    [{ to }, undefined],
    [{ to }, await admin('shop/*')],
    [{ to }, await admin('payroll/*')],
    [{}, both],
    [{ to: 'shop/secret' }, both],
  ] as const)
    assert.deepEqual(await putBack({ all: true, ...body }, token), ['shop/secret/own conflict']);
  assert.equal(await reads(b, 'payroll/secret/own'), undefined);
  assert.deepEqual(await putBack({ all: true, to }, both), ['shop/secret/own put-back']);
  assert.equal(await reads(b, 'payroll/secret/own'), 'shop');
});

test('a move by an earlier release, which left only its status, also holds a write back', async () => {
  const { list } = await failover({
    lost: (a) => a.write('shop/secret/own', { v: 'shop' }),
    async since(b, world) {
      await world.env.clock.advance(1000);
      await move(b, 'shop/secret', 'payroll/secret');
      await b.vault.core.store.transact(async (tx) => {
        for (const key of await tx.scan('local/core/mended/moved/', 10)) tx.delete(key);
      });
    },
  });
  assert.match(
    String(await list('state', 'reason')),
    /own conflict it may have been written at another path/,
  );
});

test('a write returns once its mount is back, but not into a new namespace of the same name', async () => {
  const lost: Act = (a) => a.write('shop/secret/own', { v: 'shop' });
  const away =
    (between: Act): Act =>
    async (b, world) => {
      await move(b, 'shop/secret', 'payroll/secret');
      await between(b, world);
      await move(b, 'payroll/secret', 'shop/secret');
    };
  const back = await failover({ lost, since: away(async () => undefined) });
  assert.deepEqual(await back.putBack({ all: true }), ['shop/secret/own put-back']);
  const reused = await failover({
    lost,
    since: away(async (b, world) => {
      await world.remove(b, 'sys/namespaces/shop');
      await b.write('sys/namespaces/shop');
    }),
  });
  assert.deepEqual(await reused.putBack({ all: true }), ['shop/secret/own conflict']);
});

test('neither command gives a user of one tenant the policies of another', async () => {
  const { b, putBack, restrict } = await failover({
    async before(a) {
      await a.write('sys/auth/people', { type: 'userpass' });
      for (const name of ['ann', 'bob']) await a.write(`auth/people/users/${name}`, { password: 'old' });
    },
    async lost(a) {
      await move(a, 'auth/people', 'shop/auth/people');
      await a.write('shop/auth/people/users/ann', { password: 'new', token_policies: ['admin'] });
      await a.write('shop/auth/people/users/eve', { password: 'new', token_policies: ['admin'] });
      await a.send('delete', 'shop/auth/people/users/bob');
    },
  });
  const login = async (name: string, password: string) =>
    (await b.write(`auth/people/login/${name}`, { password }).catch(() => undefined))?.status === 200;
  await restrict();
  await putBack({ all: true });
  assert.deepEqual(
    [await login('ann', 'new'), await login('eve', 'new'), await login('bob', 'old')],
    [false, false, false],
  );
});

test('only an administrator repeats a move that would take along what was written since', async () => {
  const { root, withCas } = await failover({
    lost: (a) => move(a, 'shop/secret', 'payroll/secret'),
    since: (b) => b.write('shop/secret/new', { v: 'shop' }),
  });
  assert.deepEqual(await withCas('sys/remount'), ['sys/remount conflict']);
  assert.deepEqual(await withCas('sys/remount', root), ['sys/remount put-back']);
});

test('a move that this cluster has made since is no lost move, and only an administrator undoes one', async () => {
  const { list, withCas } = await failover({
    before: (a) => a.write('shop/sys/mounts/other', { type: 'kv' }),
    lost: (a) => move(a, 'shop/secret', 'payroll/secret'),
    async since(b) {
      await move(b, 'shop/other', 'payroll/other');
      await move(b, 'shop/secret', 'secret');
    },
  });
  assert.deepEqual(await list('name'), ['sys/remount secret/ to payroll/secret/']);
  assert.deepEqual(await withCas('sys/remount'), ['sys/remount conflict']);
});

test('a secret waits for the lost change of a policy that concerns it, and for no other', async () => {
  let token = '';
  const { b, list, putBack, withCas } = await failover({
    async before(a) {
      await policy(a, 'dev', 'shop/secret/dev/*', 'shop/secret/prod/*');
      token = await holder(a, 'dev');
    },
    async lost(a) {
      await a.write('shop/secret/prod/early', { v: 1 });
      await policy(a, 'dev', 'shop/secret/dev/*');
      for (const name of ['prod/late', 'dev/late']) await a.write(`shop/secret/${name}`, { v: 1 });
    },
    since: (b) => policy(b, 'dev', 'shop/secret/dev/*', 'shop/secret/prod/*', 'other/*'),
  });
  const states = [
    'prod/early ready',
    'sys/policies/acl/dev conflict',
    'prod/late conflict',
    'dev/late ready',
  ];
  assert.deepEqual(
    (await list('state')).map((row) => row.replace('shop/secret/', '')),
    states,
  );
  await putBack({ all: true });
  await withCas('shop/secret/prod/late');
  assert.equal(await reads(b, 'shop/secret/prod/late'), undefined);
  await withCas('sys/policies/acl/dev');
  await putBack({ all: true });
  assert.deepEqual(
    [await reads(b, 'shop/secret/prod/late'), await reads(b, 'shop/secret/prod/late', token)],
    [1, undefined],
  );
});

test('one request puts back a restriction and then what it governs, but a prefix does not skip it', async () => {
  const { root, list, putBack } = await failover({
    before: (a) => policy(a, 'shop/dev', 'secret/*'),
    async lost(a) {
      await a.send('delete', 'shop/sys/policies/acl/dev');
      for (const name of ['one', 'two']) await a.write(`shop/secret/${name}`, { v: 1 });
    },
  });
  assert.deepEqual(
    (await list('state')).filter((row) => !row.endsWith(' ready')),
    [],
  );
  assert.deepEqual(await putBack({ paths: ['shop/secret/one'] }), ['shop/secret/one conflict']);
  assert.deepEqual(await putBack({ all: true, prefix: 'shop/secret/o' }, root), ['shop/secret/one conflict']);
  assert.deepEqual(await putBack({ paths: ['shop/secret/one'] }, root), ['shop/secret/one put-back']);
  assert.equal((await putBack({ all: true })).at(-1), 'shop/secret/two put-back');
});

test('a key and a policy that were changed in turn return together, or not at all', async () => {
  const key = (site: Site, secret: string) => site.write('totp/keys/a', { key: secret });
  const story = {
    async before(a: Site) {
      await a.write('sys/mounts/totp', { type: 'totp' });
      await key(a, 'AAAAAAAAAAAAAAAA');
      await policy(a, 'dev', 'totp/*');
    },
    async lost(a: Site) {
      await key(a, 'BBBBBBBBBBBBBBBB');
      await policy(a, 'dev', 'totp/code/b');
      await key(a, 'CCCCCCCCCCCCCCCC');
    },
  };
  const { list, putBack } = await failover(story);
  assert.deepEqual(await list('state'), ['totp/keys/a ready', 'sys/policies/acl/dev ready']);
  assert.deepEqual(await putBack({ paths: ['totp/keys/a'] }), ['totp/keys/a conflict']);
  assert.deepEqual(await putBack({ all: true }), ['totp/keys/a put-back', 'sys/policies/acl/dev put-back']);
  assert.deepEqual(await (await failover(story)).restrict(), ['totp/keys/a put-back']);
});

test('a secret that a policy excluded for a while also waits for the later restrictions', async () => {
  let token = '';
  const { b, putBack, restrict } = await failover({
    async before(a) {
      await policy(a, 'dev', 'shop/*');
      token = await holder(a, 'dev');
    },
    async lost(a) {
      await a.write('shop/secret/early', { v: 1 });
      await policy(a, 'dev', 'other/*');
      await a.write('shop/secret/hidden', { v: 1 });
      await a.write('auth/token/revoke', { token });
      await policy(a, 'dev', 'shop/*');
    },
  });
  const secrets = () => putBack({ all: true, prefix: 'shop/secret/' });
  assert.deepEqual(await secrets(), ['shop/secret/early put-back', 'shop/secret/hidden conflict']);
  await restrict();
  await secrets();
  assert.deepEqual(
    [await reads(b, 'shop/secret/hidden'), await reads(b, 'shop/secret/hidden', token)],
    [1, undefined],
  );
});

test('only an administrator moves an auth method to another namespace, if a user was restricted there', async () => {
  const { root, withCas } = await failover({
    async before(a) {
      await a.write('shop/sys/auth/people', { type: 'userpass' });
      await a.write('shop/auth/people/users/ann', { password: 'secret', token_policies: 'admin' });
    },
    async lost(a) {
      await move(a, 'shop/auth/people', 'payroll/auth/people');
      await a.write('payroll/auth/people/users/ann/policies', { token_policies: 'app' });
    },
  });
  assert.deepEqual(await withCas('sys/remount'), ['sys/remount conflict']);
  assert.deepEqual(await withCas('sys/remount', root), ['sys/remount put-back']);
});

for (const isDeleted of [false, true])
  test(`a cas lifts no lock of this cluster${isDeleted ? ', also after the deletion of the namespace' : ''}`, async () => {
    const { b, withCas } = await failover({
      lost: (a) => a.send('patch', 'sys/namespaces/payroll', { custom_metadata: { owner: 'ann' } }),
      async since(b, world) {
        await b.write('sys/namespaces/api-lock/lock/payroll');
        if (isDeleted) await world.remove(b, 'sys/namespaces/payroll');
      },
    });
    assert.deepEqual(await withCas('sys/namespaces/payroll'), ['sys/namespaces/payroll put-back']);
    const shown = await b.read('sys/namespaces/payroll');
    assert.deepEqual([shown.at('data.custom_metadata.owner'), shown.at('data.locked')], ['ann', true]);
  });

test('a user waits for the move of what its policy opens, also before that policy is back', async () => {
  const { putBack } = await failover({
    before: (a) => a.write('sys/auth/people', { type: 'userpass' }),
    async lost(a) {
      await policy(a, 'app', 'shop/*');
      await move(a, 'shop/secret', 'payroll/secret');
      await a.write('auth/people/users/ann', { password: 'secret', token_policies: 'app' });
    },
  });
  assert.deepEqual(await putBack({ all: true, prefix: 'auth/' }), ['auth/people/users/ann conflict']);
  assert.deepEqual(await putBack({ all: true, prefix: 'sys/policies/' }), ['sys/policies/acl/app put-back']);
});

const secretId: Act = (a) => a.write('auth/apps/role/ci/custom-secret-id', { secret_id: 'later' });
const ann: Act = (a) => a.write('auth/people/users/ann', { password: 'secret' });
const role = (a: Site, ...names: string[]) => a.write('auth/apps/role/ci', { token_policies: names });
const entityOfAnn: Act = async (a) => {
  const entity = (await a.write('identity/entity', { name: 'ann' })).text('data.id');
  const accessor = (await a.read('sys/auth/people')).text('data.accessor');
  await a.write('identity/entity-alias', { name: 'ann', canonical_id: entity, mount_accessor: accessor });
  await a.write('identity/group', { policies: ['app'], member_entity_ids: [entity] });
};

/** Logins that get the policy `app` without naming it. `earlier` is lost too, and precedes the move. */
const INDIRECT: Record<string, { path: string; before?: Act; earlier?: Act; login: Act }> = {
  'a secret ID of its role': {
    path: 'auth/apps/role/ci/secret-id',
    before: (a) => role(a, 'app'),
    login: secretId,
  },
  'a secret ID of a lost version of its role': {
    path: 'auth/apps/role/ci/secret-id',
    before: (a) => role(a),
    earlier: (a) => role(a, 'app'),
    login: secretId,
  },
  'a secret ID that returns with its mount': {
    path: 'sys/auth/new',
    async earlier(a) {
      await a.write('sys/auth/new', { type: 'approle' });
      await a.write('auth/new/role/ci', { token_policies: 'app' });
    },
    login: (a) => a.write('auth/new/role/ci/secret-id'),
  },
  'a user of its entity': { path: 'auth/people/users/ann', before: entityOfAnn, login: ann },
  'a user of a lost entity': { path: 'auth/people/users/ann', earlier: entityOfAnn, login: ann },
  'an LDAP user of its group': {
    path: 'auth/ldap/users/ann',
    before: (a) => a.write('auth/ldap/groups/shop', { policies: 'app' }),
    login: (a) => a.write('auth/ldap/users/ann', { groups: 'shop' }),
  },
};

for (const [name, { path, before, earlier, login }] of Object.entries(INDIRECT)) {
  for (const opened of ['shop', 'other']) {
    const waits = opened === 'shop';
    test(`with the policy that it gets as ${name}, a login ${waits ? 'waits for the move of what that opens' : 'waits for no other move'}`, async () => {
      const { putBack, withCas } = await failover({
        async before(a, world) {
          for (const [at, type] of Object.entries({ apps: 'approle', people: 'userpass', ldap: 'ldap' }))
            await a.write(`sys/auth/${at}`, { type });
          await policy(a, 'app', `${opened}/*`);
          await before?.(a, world);
        },
        async lost(a, world) {
          await earlier?.(a, world);
          await move(a, 'shop/secret', 'payroll/secret');
          await login(a, world);
        },
      });
      if (waits) {
        assert.deepEqual(await putBack({ all: true, prefix: path }), [`${path} conflict`]);
        assert.deepEqual(await withCas('sys/remount'), ['sys/remount put-back']);
      }
      assert.deepEqual(await putBack({ all: true, prefix: path }), [`${path} put-back`]);
    });
  }
}

test('a secret waits for the lost revocation of a token that could read it', async () => {
  let token = '';
  const { putBack, restrict } = await failover({
    async before(a) {
      await policy(a, 'ci', 'shop/secret/ci/*');
      token = await holder(a, 'ci');
    },
    async lost(a) {
      await a.write('auth/token/revoke', { token });
      for (const name of ['ci/key', 'other']) await a.write(`shop/secret/${name}`, { v: 1 });
    },
  });
  assert.deepEqual(await putBack({ all: true }), [
    'shop/secret/ci/key conflict',
    'shop/secret/other put-back',
  ]);
  await restrict();
  assert.deepEqual(await putBack({ all: true }), ['shop/secret/ci/key put-back', 'shop/secret/other same']);
});

for (const isNew of [false, true]) {
  test(`a secret waits for a restriction before the move that brought its ${isNew ? 'new mount there' : 'mount back'}`, async () => {
    let token = '';
    const { b, putBack, restrict } = await failover({
      async before(a) {
        await policy(a, 'reader', 'shop/*');
        token = await holder(a, 'reader');
      },
      async lost(a) {
        if (isNew) await a.write('payroll/sys/mounts/secret', { type: 'kv' });
        else await move(a, 'shop/secret', 'payroll/secret');
        await a.write('payroll/secret/bank', { v: 'payroll' });
        await a.write('auth/token/revoke', { token });
        await move(a, 'payroll/secret', isNew ? 'shop/new' : 'shop/secret');
      },
    });
    const path = isNew ? 'shop/new/bank' : 'shop/secret/bank';
    assert.ok((await putBack({ all: true })).includes(`${path} conflict`));
    assert.equal(await reads(b, path, token), undefined);
    await restrict();
    assert.ok((await putBack({ all: true })).includes(`${path} put-back`));
    assert.deepEqual([await reads(b, path), await reads(b, path, token)], ['payroll', undefined]);
  });
}

test('a secret waits for the lost end of a login that leads to it, directly or through a group', async () => {
  const { list } = await failover({
    async before(a) {
      for (const name of ['direct', 'group']) await policy(a, name, `shop/secret/${name}`);
      await a.write('sys/auth/people', { type: 'userpass' });
      await a.write('auth/people/users/ann', { password: 'p', token_policies: ['direct'] });
      const entity = (await a.write('auth/people/login/ann', { password: 'p' })).at('auth.entity_id');
      await a.write('identity/group', { policies: ['group'], member_entity_ids: [entity] });
    },
    async lost(a) {
      await a.send('delete', 'sys/auth/people');
      for (const name of ['direct', 'group', 'other']) await a.write(`shop/secret/${name}`, { v: 1 });
    },
    since: async (b) => {
      for (const accessor of (await b.send('list', 'auth/token/accessors')).at('data.keys') as string[]) {
        const { path } = (await b.write('auth/token/lookup-accessor', { accessor })).at('data') as Json;
        if (path === 'auth/people/login/ann') await b.write('auth/token/revoke-accessor', { accessor });
      }
    },
  });
  assert.deepEqual(
    (await list('state')).filter((row) => row.startsWith('shop/')),
    ['shop/secret/direct conflict', 'shop/secret/group conflict', 'shop/secret/other ready'],
  );
});

test('a policy gets no new right while a token or a login that had lost it still has it', async () => {
  let token = '';
  const { list } = await failover({
    async before(a) {
      for (const name of ['of-token', 'of-login', 'of-nobody']) await policy(a, name, 'old/*');
      token = await holder(a, 'of-token');
      await a.write('sys/auth/people', { type: 'userpass' });
      await a.write('auth/people/users/ann', { password: 'p', token_policies: ['of-login'] });
    },
    async lost(a) {
      await a.write('auth/token/revoke', { token });
      await a.send('delete', 'sys/auth/people');
      for (const name of ['of-token', 'of-login', 'of-nobody']) await policy(a, name, 'old/*', 'new/*');
    },
  });
  assert.deepEqual(policyStates(await list('state')), [
    'of-token conflict',
    'of-login conflict',
    'of-nobody ready',
  ]);
});

test('a grant waits for the lost deletion of the key or the secret that it would open', async () => {
  const { list } = await failover({
    async before(a) {
      await a.write('sys/mounts/transit', { type: 'transit' });
      await a.write('transit/keys/old');
      await a.write('transit/keys/old/config', { deletion_allowed: true });
      await a.write('shop/secret/gone', { v: 1 });
    },
    async lost(a) {
      for (const path of ['transit/keys/old', 'shop/secret/gone']) await a.send('delete', path);
      await policy(a, 'key', 'transit/*');
      await policy(a, 'secret', 'shop/secret/g*');
      await policy(a, 'other', 'shop/secret/other');
    },
    since: (b) => b.write('shop/secret/gone', { v: 2 }),
  });
  assert.deepEqual(policyStates(await list('state')), ['key conflict', 'secret conflict', 'other ready']);
});

test('a policy gets no new right while a token that was revoked afterwards still has it', async () => {
  let token = '';
  const { list, restrict } = await failover({
    async before(a) {
      token = await holder(a, 'wider');
    },
    async lost(a) {
      await policy(a, 'wider', 'shop/*');
      await a.write('auth/token/revoke', { token });
    },
  });
  assert.deepEqual(policyStates(await list('state')), ['wider conflict']);
  await restrict();
  assert.deepEqual(policyStates(await list('state')), ['wider ready']);
});

test('a grant waits for the later restrictions of its policy and of its holders', async () => {
  const user = (site: Site, name: string, token_policies: string) =>
    site.write(`auth/people/users/${name}`, { password: 'secret', token_policies });
  const { putBack, restrict } = await failover({
    async before(a) {
      await a.write('sys/auth/people', { type: 'userpass' });
      await policy(a, 'app', 'shop/*');
      await user(a, 'leaver', 'wider');
    },
    async lost(a) {
      await user(a, 'joiner', 'app');
      await policy(a, 'wider', 'payroll/*');
      await a.send('delete', 'sys/policies/acl/app');
      await a.send('delete', 'auth/people/users/leaver');
    },
  });
  const each = async () => [
    ...(await putBack({ all: true, prefix: 'auth/people/users/joiner' })),
    ...(await putBack({ all: true, prefix: 'sys/policies/acl/wider' })),
  ];
  assert.deepEqual(await each(), ['auth/people/users/joiner conflict', 'sys/policies/acl/wider conflict']);
  await restrict();
  assert.deepEqual(await each(), ['auth/people/users/joiner put-back', 'sys/policies/acl/wider put-back']);
});

for (const closed of ['shop/sys/mounts/secret', 'sys/namespaces/shop']) {
  test(`a grant waits for the lost deletion of a secret, also if ${closed} was deleted afterwards`, async () => {
    const { list } = await failover({
      before: (a) => a.write('shop/secret/gone', { v: 1 }),
      async lost(a, world) {
        await policy(a, 'first', 'shop/*');
        await a.send('delete', 'shop/secret/gone');
        await policy(a, 'second', 'shop/*');
        // The purge is then the last change of the secret, and hides its deletion.
        await a.write('shop/secret/gone', { v: 2 });
        await world.remove(a, closed);
      },
    });
    assert.deepEqual(policyStates(await list('state')), ['first ready', 'second conflict']);
  });
}

test('a role or a group gets no new policy while a credential that had lost it still works', async () => {
  let [token, entity] = ['', ''];
  const { putBack } = await failover({
    async before(a) {
      await a.write('sys/auth/apps', { type: 'approle' });
      await a.write('auth/apps/role/ci', { role_id: 'ci' });
      await a.write('auth/apps/role/ci/custom-secret-id', { secret_id: 'leaked' });
      const login = await a.write('auth/apps/login', { role_id: 'ci', secret_id: 'leaked' });
      [token, entity] = [login.text('auth.client_token'), login.text('auth.entity_id')];
    },
    async lost(a) {
      await a.write('auth/apps/role/ci/secret-id/destroy', { secret_id: 'leaked' });
      await a.write('auth/token/revoke', { token });
      await a.write('auth/apps/role/ci', { token_policies: ['admin'] });
      await a.write('identity/group', { policies: ['admin'], member_entity_ids: [entity] });
    },
  });
  assert.deepEqual(await putBack({ paths: ['auth/apps/role/ci'] }), ['auth/apps/role/ci conflict']);
  assert.match(String(await putBack({ all: true, prefix: 'identity/group' })), /^identity\S+ conflict$/);
});

test('a move takes along nothing that was deleted or overwritten before it', async () => {
  const erasures: Act[] = [
    (a) => a.send('delete', 'shop/secret/own'),
    (a) => a.write('shop/secret/own', { v: '' }),
  ];
  for (const erase of erasures) {
    for (const isWrittenAgain of [false, true]) {
      const { putBack, withCas } = await failover({
        before: (a) => a.write('shop/secret/own', { v: 'shop' }),
        async lost(a, world) {
          await erase(a, world);
          await move(a, 'shop/secret', 'payroll/secret');
          if (isWrittenAgain) await a.write('payroll/secret/own', { v: 'payroll' });
        },
      });
      assert.deepEqual(await withCas('sys/remount'), ['sys/remount conflict']);
      await putBack({ all: true });
      assert.deepEqual(await withCas('sys/remount'), [
        `sys/remount ${isWrittenAgain ? 'conflict' : 'put-back'}`,
      ]);
    }
  }
});

test('a write waits for what a later restore has undone before it, also once that set is dropped', async () => {
  const changes: Act[] = [(a) => move(a, 'old', 'new'), (a) => policy(a, 'dev', 'other/*')];
  for (const [at, change] of changes.entries()) {
    const { world, a } = await RecoveryWorld.with({ old: 'kv', unrelated: 'kv' });
    await policy(a, 'dev', 'old/*');
    const onCall = await world.token(a, ON_CALL);
    const early = await world.settle(snapshotOf(a.vault.core));
    await change(a, world);
    const late = await world.settle(snapshotOf(a.vault.core));
    for (const mount of [at === 0 ? 'new' : 'old', 'unrelated']) await a.write(`${mount}/bank`, { v: 1 });
    const sets = async () => (await a.read(`${DR}/put-back`)).rows('data.sets', 'id');
    const ids: string[] = [];
    for (const snapshot of [late, early]) {
      await restore(world, a, snapshot);
      await world.settle(a.write('sys/unseal', { key: a.keys.unseal }));
      ids.push(...(await sets()).filter((id) => !ids.includes(id)));
    }
    const putBack = () => a.send('update', `${DR}/put-back/${ids[0]}`, { all: true }, onCall);
    await putBack();
    assert.deepEqual([await reads(a, 'old/bank'), await reads(a, 'unrelated/bank')], [undefined, 1]);
    assert.equal((await a.send('delete', `${DR}/stranded/${ids[1]}`)).status, 204);
    await putBack();
    assert.equal(await reads(a, 'old/bank'), undefined);
  }
});

test('a grant on a path waits until the mount that had left that path is gone', async () => {
  const leavings: Act[] = [
    (a) => move(a, 'shop/secret', 'payroll/secret'),
    (a) => a.send('delete', 'shop/sys/mounts/secret'),
    (a) => a.write('sys/namespaces/api-lock/lock/shop'),
  ];
  for (const leave of leavings) {
    const { putBack } = await failover({
      async lost(a, world) {
        await leave(a, world);
        await policy(a, 'successor', 'shop/secret/*');
        await policy(a, 'unrelated', 'other/*');
      },
    });
    assert.deepEqual(await putBack({ all: true, prefix: 'sys/policies/' }), [
      'sys/policies/acl/successor conflict',
      'sys/policies/acl/unrelated put-back',
    ]);
  }
});

test('a user waits for the policy that its name meant, and a CA for the roles of its time', async () => {
  const role = (site: Site, more: Json) => site.write('pki/roles/web', { key_type: 'ec', ...more });
  const { list } = await failover({
    async before(a) {
      await a.write('sys/auth/people', { type: 'userpass' });
      await a.write('payroll/sys/mounts/pki', { type: 'pki' });
      await move(a, 'payroll/pki', 'pki');
      await role(a, { allow_any_name: true });
    },
    async lost(a) {
      await role(a, { allowed_domains: 'example.com' });
      await a.write('pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
      await a.write('auth/people/users/ann', { password: 'p', token_policies: ['team'] });
      await policy(a, 'team', 'team/*');
    },
    async since(b) {
      await role(b, { allow_any_name: true, ttl: '1h' });
      await policy(b, 'team', 'payroll/*');
    },
  });
  const reasons = (await list('reason')).join('\n');
  assert.match(reasons, /^pki\/issuer\/.* \(role at pki\/roles\/web\)/m);
  assert.match(reasons, /^auth\/people\/users\/ann .* \(policy at sys\/policies\/acl\/team\)/m);
});

const LOGINS: Readonly<Record<string, Act>> = {
  user: (a) => a.write('auth/people/users/ann', { password: 'p', token_policies: ['app'] }),
  role: (a) => a.write('auth/token/roles/ci', { allowed_policies: ['app'] }),
  entity: (a) => a.write('identity/entity', { name: 'ann', policies: ['app'] }),
  group: (a) => a.write('identity/group', { name: 'team', policies: ['app'] }),
};
const people: Act = (a) => a.write('sys/auth/people', { type: 'userpass' });
const allLogins: Act = async (a, world) => {
  for (const write of Object.values(LOGINS)) await write(a, world);
};
const results = (rows: readonly string[]) => rows.map((row) => row.split(' ')[1]);

test('a login does not get a policy that this cluster has created under the name that it has', async () => {
  for (const isReplaced of [false, true]) {
    const { b, root, list, putBack, withCas } = await failover({
      async before(a, world) {
        await people(a, world);
        if (isReplaced) await policy(a, 'app', 'shop/*');
      },
      lost: allLogins,
      async since(b) {
        await b.send('delete', 'sys/policies/acl/app');
        for (const path of ['payroll/secret/*', 'payroll/*']) await policy(b, 'app', path);
      },
    });
    for (const row of await list('state', 'reason')) assert.match(row, / conflict .*policy "app".* created/);
    assert.deepEqual(results(await putBack({ all: true })), Array(4).fill('conflict'));
    const path = 'auth/people/users/ann';
    assert.deepEqual(await withCas(path), [`${path} conflict`]);
    assert.deepEqual(await putBack({ paths: [path] }, root), [`${path} put-back`]);
    await b.send('delete', 'sys/policies/acl/app');
    assert.deepEqual(results(await putBack({ all: true, prefix: 'identity/' })), ['put-back', 'put-back']);
  }
});

test("a token role's glob does not get a policy that this cluster has created since", async () => {
  const { list } = await failover({
    async lost(a) {
      for (const name of ['app', 'web'])
        await a.write(`auth/token/roles/${name}`, { allowed_policies_glob: [`${name}-*`] });
    },
    since: (b) => policy(b, 'app-payroll', 'payroll/*'),
  });
  assert.deepEqual(await list('state'), ['auth/token/roles/app conflict', 'auth/token/roles/web ready']);
});

test('metadata that names a policy does not count as holding it', async () => {
  const { list } = await failover({
    before: (a) => a.write('identity/entity', { name: 'ann', metadata: { policies: 'app' } }),
    lost: (a) => a.write('identity/entity/name/ann', { policies: ['app'] }),
    since: (b) => policy(b, 'app', 'payroll/*'),
  });
  assert.deepEqual(results(await list('state')), ['conflict']);
});

test('a login gets a policy that was edited since, or created with the rules that it had', async () => {
  for (const isLost of [false, true]) {
    const { putBack } = await failover({
      async before(a, world) {
        await people(a, world);
        if (!isLost) await policy(a, 'app', 'shop/*');
      },
      async lost(a, world) {
        if (isLost) await policy(a, 'app', 'payroll/*');
        await allLogins(a, world);
      },
      since: (b) => policy(b, 'app', 'payroll/*'),
    });
    assert.deepEqual(results(await putBack({ all: true })).slice(-4), Array(4).fill('put-back'));
  }
});

test('a login gets a lost policy that was put back and then edited', async () => {
  const { b, putBack } = await failover({
    before: people,
    async lost(a, world) {
      await policy(a, 'app', 'shop/*');
      await allLogins(a, world);
    },
  });
  await putBack({ paths: ['sys/policies/acl/app'] });
  await policy(b, 'app', 'shop/*', 'payroll/*');
  assert.deepEqual(results(await putBack({ all: true, prefix: 'auth/' })), ['put-back', 'put-back']);
});

test('without the WAL, a login waits only for a policy that was written since', async () => {
  const { b, list } = await failover({
    async before(a, world) {
      await people(a, world);
      await policy(a, 'old', 'shop/*');
      await world.env.clock.advance(2000);
    },
    async lost(a) {
      for (const name of ['old', 'app'])
        await a.write(`auth/people/users/${name}`, { password: 'p', token_policies: [name] });
    },
    since: (b) => policy(b, 'app', 'payroll/*'),
  });
  await dropWal(b);
  assert.deepEqual(await list('state'), ['auth/people/users/old ready', 'auth/people/users/app conflict']);
});

test('an auth method does not move to a namespace that has since created a policy of its users', async () => {
  const { withCas } = await failover({
    async before(a, world) {
      await people(a, world);
      await allLogins(a, world);
    },
    lost: (a) => move(a, 'auth/people', 'shop/auth/people'),
    since: (b) => policy(b, 'shop/app', 'secret/*'),
  });
  assert.deepEqual(await withCas('sys/remount'), ['sys/remount conflict']);
});
