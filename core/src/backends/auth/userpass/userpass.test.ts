import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Refusal } from '../../../base/refusal.ts';
import { isRefusal } from '../../../base/testing/refusal.ts';
import { handlerFixture } from '../../../requests/kernel/testing/call.ts';
import { loginRoute } from './login.ts';
import { passwordRoute, policiesRoute, userRoute, usersRoute } from './users.ts';

/** A fixture with a fast bcrypt stub that counts its calls. One test below uses real bcrypt. */
function world() {
  const made = handlerFixture();
  const compared: string[] = [];
  const comparedFor: string[] = [];
  let hashed = 0;
  Object.assign(made.env.crypto, {
    passwordHash: async (password: string) => {
      hashed += 1;
      return `$2b$10$${Buffer.from(password).toString('hex').padEnd(53, '.')}`;
    },
    passwordMatches: async (password: string, hash: string, remoteAddress: string) => {
      compared.push(hash);
      comparedFor.push(remoteAddress);
      return hash === `$2b$10$${Buffer.from(password).toString('hex').padEnd(53, '.')}`;
    },
  });
  const { call } = made;
  return {
    ...made,
    compared,
    comparedFor,
    hashed: () => hashed,
    write: (username: string, body: object) =>
      call(userRoute, 'update', { path: { username }, body: { ...body } }),
    read: async (username: string) => (await call(userRoute, 'read', { path: { username } })).data,
    login: (username: string, password: string, remoteAddress = '127.0.0.1') =>
      call(loginRoute, 'update', { path: { username }, body: { password }, remoteAddress }),
  };
}

test('the right password grants what the user was given, under the name in lower case', async () => {
  const { write, login } = world();
  await write('Ann', {
    password: 'secret',
    token_policies: 'one,two',
    token_ttl: '1h',
    token_max_ttl: 7200,
    token_num_uses: 3,
    token_type: 'service',
    token_no_default_policy: true,
  });
  const { grant } = await login('ANN', 'secret');
  assert.deepEqual(grant, {
    policies: ['one', 'two'],
    displayName: 'ann',
    metadata: { username: 'ann' },
    ttlMs: 3_600_000,
    maxTtlMs: 7_200_000,
    periodMs: 0,
    explicitMaxTtlMs: 0,
    renewable: true,
    numUses: 3,
    type: 'service',
    boundCidrs: [],
    noDefaultPolicy: true,
    alias: { name: 'ann' },
  });
});

test('CVE-2025-6011: a wrong password, an unknown user and an over-long password cost a comparison and look alike', async () => {
  const { write, login, compared } = world();
  await write('ann', { password: 'secret' });
  const answer = isRefusal(400, 'invalid username or password');
  await assert.rejects(login('ann', 'wrong'), answer);
  await assert.rejects(login('nobody', 'secret'), answer);
  await assert.rejects(login('ann', 'secret'.padEnd(73, 'x')), answer);
  await assert.rejects(login('ann', 'é'.repeat(37)), answer);
  assert.equal(compared.length, 4);
  assert.equal(compared[0], compared[2]);
  assert.equal(compared[0], compared[3]);
  assert.match(compared[1] ?? '', /^\$2b\$10\$/);
  await assert.rejects(login('ann', ''), isRefusal(400, 'missing password'));
});

test('with real bcrypt: the password logs in, a hash may be supplied, and the dummy hash matches no password', async () => {
  const { call, env } = handlerFixture();
  const user = (body: object) => call(userRoute, 'update', { path: { username: 'ann' }, body: { ...body } });
  const login = (username: string, password: string) =>
    call(loginRoute, 'update', { path: { username }, body: { password } });
  await user({ password: 'secret' });
  assert.notEqual((await login('ann', 'secret')).grant, undefined);
  await assert.rejects(login('ann', 'Secret'), isRefusal(400, 'invalid username or password'));
  await user({ password_hash: await env.crypto.passwordHash('other', 4, { queueKey: 'test' }) });
  assert.notEqual((await login('ann', 'other')).grant, undefined);
  await assert.rejects(login('nobody', 'other'), isRefusal(400, 'invalid username or password'));
});

test('a login from outside of the bound ranges is denied', async () => {
  const { write, login } = world();
  await write('ann', { password: 'secret', token_bound_cidrs: ['10.0.0.0/8'] });
  await assert.rejects(login('ann', 'secret'), isRefusal(403, 'permission denied'));
  assert.deepEqual((await login('ann', 'secret', '10.1.2.3')).grant?.boundCidrs, ['10.0.0.0/8']);
});

test('a user is shown without its password; durations are seconds', async () => {
  const { write, read } = world();
  await write('ann', { password: 'secret', token_ttl: '1h' });
  assert.deepEqual(await read('ANN'), {
    token_bound_cidrs: [],
    token_explicit_max_ttl: 0,
    token_max_ttl: 0,
    token_no_default_policy: false,
    token_num_uses: 0,
    token_period: 0,
    token_policies: [],
    token_ttl: 3600,
    token_type: 'default',
  });
  assert.equal(await read('bob'), undefined);
});

test('old field names set the new ones and are shown while they are used', async () => {
  const { write, read } = world();
  await write('ann', { password: 's', policies: 'a,b', ttl: '5m', max_ttl: 600, bound_cidrs: '10.0.0.1' });
  const first = await read('ann');
  assert.deepEqual(
    [first?.['token_policies'], first?.['policies']],
    [
      ['a', 'b'],
      ['a', 'b'],
    ],
  );
  assert.deepEqual([first?.['token_ttl'], first?.['ttl'], first?.['max_ttl']], [300, 300, 600]);
  assert.deepEqual([first?.['token_bound_cidrs'], first?.['bound_cidrs']], [['10.0.0.1'], ['10.0.0.1']]);
  await write('ann', { token_policies: ['c'], token_ttl: 60, ttl: 99 });
  const second = await read('ann');
  assert.deepEqual([second?.['token_policies'], second?.['policies']], [['c'], undefined]);
  assert.deepEqual([second?.['token_ttl'], second?.['ttl'], second?.['max_ttl']], [60, 60, 600]);
});

test('a change without a password keeps it; a new user needs one', async () => {
  const { write, login } = world();
  await assert.rejects(write('ann', { token_ttl: 1 }), isRefusal(400, 'missing password'));
  await write('ann', { password: 'secret' });
  await write('ann', { token_ttl: '2h' });
  assert.equal((await login('ann', 'secret')).grant?.ttlMs, 7_200_000);
});

test('invalid values are refused and change nothing', async () => {
  const { write, read, store } = world();
  const keys = store.dump();
  for (const [body, message] of [
    [{ token_ttl: -1 }, /"token_ttl": cannot provide negative value '-1'$/],
    [{ token_max_ttl: -1 }, /"token_max_ttl": cannot provide negative value '-1'$/],
    [{ token_explicit_max_ttl: -1 }, /"token_explicit_max_ttl": cannot provide negative value '-1'$/],
    [{ token_period: -1 }, /"token_period": cannot provide negative value '-1'$/],
    [{ token_num_uses: -1 }, "'token_num_uses' cannot be negative"],
    [{ token_type: 'default-batch', token_period: 1 }, /periodic tokens/],
    [{ token_ttl: 20, token_max_ttl: 10 }, "'token_ttl' cannot be greater than 'token_max_ttl'"],
    [{ token_type: 'magic' }, `invalid 'token_type' value "magic"`],
    [{ token_type: 'batch', token_num_uses: 1 }, /limited use count/],
    [{ token_type: 'batch', token_period: 1 }, /periodic tokens/],
    [{ token_bound_cidrs: ['10.0.0.0/33'] }, /Unable to convert "10.0.0.0\/33"/],
    [{ password: 'x'.repeat(73) }, 'password length exceeds 72 bytes'],
    [{ password: 'é'.repeat(37) }, 'password length exceeds 72 bytes'],
    [{ password_hash: '$2b$10$x' }, /both|only one/],
  ] as const) {
    await assert.rejects(
      write('ann', { password: 'secret', ...body }),
      isRefusal(400, message),
      JSON.stringify(body),
    );
  }
  const ofCost = (cost: string) => ({ password_hash: `$2b$${cost}$${'.'.repeat(53)}` });
  for (const body of [{ password_hash: 'x' }, ofCost('03'), ofCost('32')]) {
    await assert.rejects(write('ann', body), isRefusal(400, /not a valid bcrypt hash/));
  }
  await assert.rejects(write('ann', ofCost('16')), isRefusal(400, /cost 16; the maximum is 15/));
  assert.equal(await read('ann'), undefined);
  assert.deepEqual(store.dump(), keys);
});

test('password and policies of an existing user are set on their own', async () => {
  const { write, read, login, call } = world();
  await write('ann', { password: 'one', token_ttl: 60 });
  await call(passwordRoute, 'update', { path: { username: 'ANN' }, body: { password: 'two' } });
  await assert.rejects(login('ann', 'one'), isRefusal(400, 'invalid username or password'));
  await call(policiesRoute, 'update', { path: { username: 'Ann' }, body: { policies: 'p,q' } });
  const { grant } = await login('ann', 'two');
  assert.deepEqual([grant?.policies, grant?.ttlMs], [['p', 'q'], 60_000]);
  assert.deepEqual((await read('ann'))?.['policies'], ['p', 'q']);
  for (const route of [passwordRoute, policiesRoute]) {
    const stranger = { path: { username: 'bob' }, body: { password: 'x', policies: 'p' } };
    await assert.rejects(call(route, 'update', stranger), isRefusal(400, 'username does not exist'));
  }
});

test('a password that is missing, and a name that is too long, are refused', async () => {
  const { write, login, call } = world();
  await write('ann', { password: 'one' });
  const change = call(passwordRoute, 'update', { path: { username: 'ann' }, body: {} });
  await assert.rejects(change, isRefusal(400, 'missing password'));
  assert.equal((await login('ann', 'one')).grant?.displayName, 'ann');
  await write('a'.repeat(512), { password: 'x' });
  await assert.rejects(
    write('a'.repeat(513), { password: 'x' }),
    isRefusal(400, 'username length exceeds 512 bytes'),
  );
  await assert.rejects(login('ann', ''), isRefusal(400, 'missing password'));
});

test('policies may be set by either name, the new one winning; neither changes none', async () => {
  const { write, read, call } = world();
  const policies = (body: object) =>
    call(policiesRoute, 'update', { path: { username: 'ann' }, body: { ...body } });
  const shown = async () => {
    const user = await read('ann');
    return [user?.['token_policies'], user?.['policies']];
  };
  await write('ann', { password: 'x', token_policies: 'one' });
  await policies({});
  assert.deepEqual(await shown(), [['one'], undefined]);
  await policies({ token_policies: 'two', policies: 'three' });
  assert.deepEqual(await shown(), [['two'], ['two']]);
  await policies({});
  assert.deepEqual(await shown(), [['two'], ['two']]);
  await policies({ token_policies: 'four' });
  assert.deepEqual(await shown(), [['four'], undefined]);
});

test('users are listed and deleted', async () => {
  const { write, login, call } = world();
  await write('bob', { password: 'x' });
  await write('ann', { password: 'x' });
  assert.deepEqual(await call(usersRoute, 'list'), { data: { keys: ['ann', 'bob'] } });
  assert.deepEqual(await call(usersRoute, 'list', { query: { limit: ['1'], after: ['ann'] } }), {
    data: { keys: ['bob'] },
  });
  await call(userRoute, 'delete', { path: { username: 'BOB' } });
  assert.deepEqual(await call(usersRoute, 'list'), { data: { keys: ['ann'] } });
  await assert.rejects(login('bob', 'x'), isRefusal(400, 'invalid username or password'));
});

test('a write requires the create capability while the user does not exist', async () => {
  const { write, store, env } = world();
  const exists = () => {
    const { exists: check } = userRoute;
    assert.ok(check);
    return store.read(async (tx) => {
      const view = {
        ...tx,
        get: (key: string) => tx.get(`shared/auth/00000000-0000-0000-0000-000000000001/${key}`),
      };
      return check({ view, fields: { username: 'ann' }, env } as never);
    });
  };
  assert.equal(await exists(), false);
  await write('ann', { password: 'x' });
  assert.equal(await exists(), true);
});

test('a password that is changed during the comparison does not log in', async () => {
  const { write, login, env } = world();
  await write('ann', { password: 'old' });
  const compare = env.crypto.passwordMatches;
  Object.assign(env.crypto, {
    passwordMatches: async (...asked: Parameters<typeof compare>) => {
      const matches = await compare(...asked);
      await write('ann', { password: 'new' });
      return matches;
    },
  });
  await assert.rejects(login('ann', 'old'), isRefusal(400, 'invalid username or password'));
});

test("a comparison counts against the queue share of the client's address", async () => {
  const { write, login, comparedFor } = world();
  await write('ann', { password: 'secret' });
  await login('ann', 'secret', '192.0.2.7');
  await login('nobody', 'x', '198.51.100.66').catch(() => undefined);
  assert.deepEqual(comparedFor, ['192.0.2.7', '198.51.100.66']);
});

test('whitespace around a password is kept, with a warning', async () => {
  const { write, login } = world();
  assert.deepEqual(await write('ann', { password: 'plain "text" inside' }), { status: 204 });
  for (const [password, told] of [
    ['secret\n', 'ends with a line break'],
    ['secret\r\n', 'ends with a line break'],
    [' secret', 'begins or ends with white space'],
    ['secret ', 'begins or ends with white space'],
    ['"secret"', 'is enclosed in quotes'],
  ] as const) {
    const warning = `The given password ${told}, which counts as part of it.`;
    assert.deepEqual(await write('ann', { password }), { status: 200, warnings: [warning] });
    await login('ann', password);
    await write('ann', { password: 'secret' });
    await assert.rejects(
      () => login('ann', password),
      (error) =>
        error instanceof Refusal && error.errors.join('|') === `invalid username or password|${warning}`,
    );
    await assert.rejects(() => login('nobody', password), {
      errors: ['invalid username or password', warning],
    });
  }
});
