/** Tokens that the operator has not given, leases without a service token, and limits that the target would drop at a renewal. */
import assert from 'node:assert/strict';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { activeOf, until } from '../../../../tools/cluster/node.ts';
import { type Checks, type ExportArea, findingAt } from '../area.ts';

type Token = { readonly client_token: string; readonly accessor: string };
type Issued = { readonly lease_id: string; readonly data: { readonly serial_number: string } };
type Export = Parameters<ExportArea>[1]['exported'];

const NAME = 'own-tokens';
const REVOCATION_MS_MAX = 30_000;
const POLICY = 'path "*" { capabilities = ["create", "read", "update", "sudo"] }';

const area: ExportArea = async (source, { name, exported }) => {
  await source.must('PUT', `sys/policy/${NAME}`, { policy: POLICY });
  await source.must('POST', `sys/auth/${NAME}`, { type: 'userpass' });
  for (const user of ['ann', 'bob', 'eve'])
    await source.must('POST', `auth/${NAME}/users/${user}`, { password: 'x', policies: NAME, ttl: '2h' });
  return {
    // First, because a tidy in OpenBao unlinks the children in namespaces, also those that it has created itself.
    ...(name === 'openbao' && (await namespaces(source, exported))),
    ...(await trees(source, exported)),
    ...(await limits(source, exported)),
    ...(await entities(source, exported)),
  };
};
export default area;

async function create(
  site: Site,
  body = {},
  token = site.rootToken,
  path = 'auth/token/create',
): Promise<Token> {
  return (await site.must('POST', path, { policies: [NAME], ttl: '2h', ...body }, { token })).auth;
}

async function login(site: Site, user: string): Promise<Token & { readonly entity_id: string }> {
  return site.logIn(`auth/${NAME}/login/${user}`, { password: 'x' });
}

async function works(site: Site, { client_token: token }: Token): Promise<boolean> {
  return (await site.statusOf('auth/token/lookup-self', token)) === 200;
}

async function mountPki(site: Site, namespace = ''): Promise<void> {
  const key = { key_type: 'ec', key_bits: 256 };
  await site.must('POST', `${namespace}sys/mounts/${NAME}`, { type: 'pki' });
  await site.must('POST', `${namespace}${NAME}/root/generate/internal`, {
    ...key,
    common_name: 'CA',
    ttl: '99h',
  });
  await site.must('POST', `${namespace}${NAME}/roles/web`, {
    ...key,
    allow_any_name: true,
    generate_lease: true,
    ttl: '1h',
  });
}

function issue(site: Site, { client_token: token }: Token, namespace = ''): Promise<Issued> {
  return site.must('POST', `${namespace}${NAME}/issue/web`, { common_name: 'web' }, { token });
}

async function hasLease(site: Site, { lease_id }: Issued, namespace = ''): Promise<boolean> {
  return (await site.call('PUT', `${namespace}sys/leases/lookup`, { lease_id })).status === 200;
}

async function mustEnd(site: Site, { data }: Issued, namespace = ''): Promise<void> {
  const path = `${namespace}${NAME}/cert/${data.serial_number}`;
  await until(
    'the certificate is revoked',
    async () => (await site.read(path)).revocation_time > 0,
    REVOCATION_MS_MAX,
  );
}

/** Both run in the background, and only the log tells of their end. */
async function tidy(site: Site): Promise<void> {
  for (const [path, what] of [
    ['auth/token/tidy', 'tokens'],
    ['sys/leases/tidy', 'leases'],
  ] as const) {
    const finished = async () => (await site.node.log()).split(`finished tidy operation on ${what}`).length;
    const before = await finished();
    await site.must('POST', path, {});
    await until(`${path} has finished`, async () => (await finished()) > before);
  }
}

async function trees(source: Site, exported: Export): Promise<Checks> {
  await mountPki(source);
  const top = await login(source, 'ann');
  const kept = await create(source, {}, top.client_token);
  const leaf = await create(source, { display_name: 'leaf' }, kept.client_token);
  const chosen = await create(source, { id: `${NAME}-chosen` }, top.client_token);
  const batch = await create(source, { type: 'batch' }, leaf.client_token);
  const lone = await issue(source, await create(source, { type: 'batch', no_parent: true }));
  const issued: Issued[] = [];
  for (const token of [top, kept, leaf, chosen, batch]) issued.push(await issue(source, token));
  for (const { client_token } of [kept, chosen]) exported.keep(client_token);
  for (const { client_token: token } of [kept, chosen, leaf])
    await source.must('POST', 'cubbyhole/a/b', { c: 1 }, { token });
  const headers = { 'x-vault-wrap-ttl': '1h' };
  const wrap = async () =>
    (await source.must('POST', `auth/${NAME}/login/ann`, { password: 'x' }, { headers })).wrap_info;
  const [given, unread] = [await wrap(), await wrap()];
  exported.keep(given.token);
  return {
    async 'only given tokens work, and the report names the others'(target) {
      const all = await Promise.all([top, kept, leaf, chosen, batch].map((token) => works(target, token)));
      assert.deepEqual(all, [false, true, false, true, false]);
      const { logins, losses } = exported.report();
      assert.match(findingAt(logins, `auth/${NAME}/ (${NAME}-ann)`), /must log in again/);
      assert.match(findingAt(logins, 'auth/token/ (token-leaf)'), /no auth method issued/);
      assert.match(
        findingAt(logins, `sys/wrapping/ (accessor ${unread.accessor})`),
        /no longer be unwrapped/,
      );
      assert.match(findingAt(losses, 'auth/token/ (token-leaf)'), /cubbyholes/);
    },
    async 'the token in a given wrapping token works'(target) {
      assert.ok(
        await works(target, (await target.must('POST', 'sys/wrapping/unwrap', { token: given.token })).auth),
      );
    },
    async 'a tree ends with its leases, also after a tidy and a restart'(target) {
      for (const token of [kept, chosen]) issued.push(await issue(target, token));
      await tidy(target);
      await target.restart();
      await activeOf([target]);
      const { keys } = await target.read('auth/token/accessors?list=true');
      for (const { accessor } of [top, kept, leaf, chosen]) {
        assert.ok(keys.includes(accessor));
        await target.must('POST', 'auth/token/renew-accessor', { accessor });
      }
      for (const { client_token: token } of [kept, chosen])
        assert.deepEqual(await target.read('cubbyhole/a/b', token), { c: 1 });
      for (const one of issued) assert.ok(await hasLease(target, one));
      await target.must('POST', 'auth/token/revoke-accessor', { accessor: top.accessor });
      for (const one of issued) await mustEnd(target, one);
      for (const token of [kept, chosen]) assert.ok(!(await works(target, token)));
      assert.notEqual(
        (await target.call('POST', 'auth/token/lookup-accessor', { accessor: leaf.accessor })).status,
        200,
      );
      assert.ok(await hasLease(target, lone));
    },
  };
}

async function limits(source: Site, exported: Export): Promise<Checks> {
  const ofRole = async (role: string, settings: object) => {
    await source.must('POST', `auth/token/roles/${role}`, settings);
    const body = { ttl: '1h', explicit_max_ttl: '3h' };
    const token = await create(source, body, source.rootToken, `auth/token/create/${role}`);
    exported.keep(token.client_token);
    return token;
  };
  const capped = await ofRole(`${NAME}-plain`, { token_explicit_max_ttl: '9h' });
  const periodic = await ofRole(`${NAME}-periodic`, { token_period: '1h' });
  const renew = (site: Site, { client_token: token }: Token) =>
    site.call('POST', 'auth/token/renew', { token, increment: '99h' });
  await source.must('POST', `auth/token/roles/${NAME}-strict`, {
    allowed_policies_glob: 'app-*',
    disallowed_policies_glob: 'app-admin*',
    allowed_entity_aliases: 'web-*',
    token_no_default_policy: true,
    token_num_uses: 3,
    token_type: 'service',
    renewable: false,
  });
  const decisions = async (site: Site) => {
    const found = [];
    for (const policies of [['app-web'], ['app-admin'], ['other']])
      for (const more of [
        {},
        { type: 'batch', num_uses: 9 },
        { entity_alias: 'WEB-1' },
        { entity_alias: 'db' },
      ]) {
        const { status, json } = await site.call('POST', `auth/token/create/${NAME}-strict`, {
          policies,
          ...more,
        });
        const { token_policies, token_type, num_uses, renewable } = json.auth ?? {};
        found.push({ status, token_policies, token_type, num_uses, renewable });
      }
    return found;
  };
  const before = await decisions(source);
  return {
    'a role makes the same decisions': async (target) => assert.deepEqual(await decisions(target), before),
    async 'no renewal passes the explicit_max_ttl of a token with a role'(target) {
      const ttl = (await renew(target, capped)).json.auth.lease_duration;
      assert.ok(ttl > 2 * 3600 && ttl <= 3 * 3600, `${ttl}`);
      assert.ok(await works(target, periodic));
      assert.equal((await renew(target, periodic)).status, 400);
      assert.match(
        findingAt(exported.report().losses, `auth/token/ (role ${NAME}-periodic)`),
        /cannot be renewed/,
      );
    },
  };
}

async function entities(source: Site, exported: Export): Promise<Checks> {
  const [merged, disabled] = [await login(source, 'bob'), await login(source, 'eve')];
  const { id } = (await source.must('POST', 'identity/entity', { name: NAME })).data;
  await source.must('POST', 'identity/entity/merge', {
    from_entity_ids: [merged.entity_id],
    to_entity_id: id,
  });
  await source.must('POST', `identity/entity/id/${disabled.entity_id}`, { disabled: true });
  await source.must('POST', `auth/${NAME}/users/joe`, { password: 'x', policies: NAME });
  const deleted = await login(source, 'joe');
  await source.must('DELETE', `identity/entity/id/${deleted.entity_id}`);
  const held = [merged, disabled, deleted];
  for (const { client_token } of held) exported.keep(client_token);
  return {
    async 'a token works only while its entity does'(target) {
      assert.deepEqual(await Promise.all(held.map((token) => works(target, token))), [true, false, false]);
    },
  };
}

async function namespaces(source: Site, exported: Export): Promise<Checks> {
  const team = `${NAME}-team/`;
  await source.must('POST', `sys/namespaces/${NAME}-team`, {});
  await source.must('PUT', `${team}sys/policy/${NAME}`, { policy: POLICY });
  await mountPki(source, team);
  const top = await create(source);
  const child = await create(source, {}, top.client_token, `${team}auth/token/create`);
  const leaf = await create(source, {}, child.client_token, `${team}auth/token/create`);
  const issued: Issued[] = [];
  for (const token of [top, child, leaf]) issued.push(await issue(source, token, team));
  return {
    async 'a tree across namespaces ends with its leases'(target) {
      assert.match(findingAt(exported.report().warnings, 'auth/token/tidy'), /unlinks/);
      for (const one of issued) assert.ok(await hasLease(target, one, team));
      await target.must('POST', `${team}auth/token/lookup-accessor`, { accessor: leaf.accessor });
      await target.must('POST', 'auth/token/revoke-accessor', { accessor: top.accessor });
      for (const one of issued) await mustEnd(target, one, team);
    },
  };
}
