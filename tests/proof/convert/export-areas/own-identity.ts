import assert from 'node:assert/strict';
import { createPublicKey, randomUUID, verify } from 'node:crypto';
import { passcodeOf } from '../../../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { activeOf } from '../../../../tools/cluster/node.ts';
import { type Checks, type ExportArea, findingAt } from '../area.ts';

type Context = Parameters<ExportArea>[1];

const USERS = 'own-identity';
const TEAM = 'own-identity-team/';
const OTHER = 'own-identity-other/';
const CALLBACK = 'https://app.example/callback';
/** More than the rows of one WAL entry, so the group is sharded. */
const CROWD = 4200;

const area: ExportArea = async (source, context) => {
  const accessor = await mountUsers(source, '');
  return {
    ...(await groups(source, accessor, context)),
    ...(await mfa(source, context)),
    ...(await provider(source)),
    ...(context.name === 'openbao' && (await namespace(source, context))),
    async 'the target logs no error about its identity store'(target) {
      // OpenBao may load the enforcement of a namespace before the method of its parent, which then works all the same.
      const lines = (await target.node.log())
        .split('\n')
        .filter((line) => !line.includes('failed to find all MFA methods'));
      assert.deepEqual(
        lines.filter((line) => /\[ERROR\].*(?:identity|mfa|oidc)/i.test(line)),
        [],
      );
    },
  };
};

export default area;

async function write(site: Site, path: string, body: object = {}) {
  return (await site.must('POST', path, body))?.data;
}

async function mountUsers(site: Site, at: string): Promise<string> {
  await write(site, `${at}sys/auth/${USERS}`, { type: 'userpass' });
  return (await site.read(`${at}sys/auth/${USERS}`)).accessor;
}

/** Logs in. Returns undefined if the login is refused. */
async function logIn(site: Site, user: string, at = '') {
  return (await site.tryLogin(`${at}auth/${USERS}/login/${user}`, { password: user })).json.auth;
}

async function addUser(site: Site, user: string, at = '') {
  await write(site, `${at}auth/${USERS}/users/${user}`, { password: user });
  return logIn(site, user, at);
}

/** Whether the login gives a token, with a passcode of the secret in `url`. */
async function passes(site: Site, user: string, methodId: string, url: string, at = ''): Promise<boolean> {
  const auth = await logIn(site, user, at);
  assert.ok(!auth?.client_token, `${user} has logged in without MFA`);
  const body = {
    mfa_request_id: auth?.mfa_requirement.mfa_request_id,
    mfa_payload: { [methodId]: [passcodeOf(url, Date.now())] },
  };
  return (await site.call('POST', `${at}sys/mfa/validate`, body, { token: '' })).status === 200;
}

async function groups(source: Site, accessor: string, { name, exported }: Context): Promise<Checks> {
  const ann = (await addUser(source, 'ann')).entity_id;
  const crowd: string[] = [ann];
  while (crowd.length < CROWD) {
    const some = await Promise.all(Array.from({ length: 32 }, () => write(source, 'identity/entity')));
    crowd.push(...some.map(({ id }) => id));
  }
  const large = await write(source, 'identity/group', { member_entity_ids: crowd, policies: [USERS] });
  await write(source, `sys/auth/${USERS}-github`, { type: 'github' });
  const github = (await source.read(`sys/auth/${USERS}-github`)).accessor;
  const alias = await write(source, 'identity/entity-alias', {
    name: 'ann',
    canonical_id: ann,
    mount_accessor: github,
  });
  const odd = await write(source, 'identity/entity', { metadata: { 'cost center': '7' } });
  return {
    async 'a sharded group has all its members'(target) {
      const { member_entity_ids } = await target.read(`identity/group/id/${large.id}`);
      assert.deepEqual(member_entity_ids.toSorted(), crowd.toSorted());
      assert.deepEqual((await logIn(target, 'ann')).identity_policies, [USERS]);
    },
    async 'an alias stays behind with its auth method'(target) {
      const { status } = await target.call('GET', `identity/entity-alias/id/${alias.id}`);
      assert.equal(status, name === 'openbao' ? 404 : 200);
      if (status === 404)
        assert.match(findingAt(exported.report().notes, `identity/entity/id/${ann}`), /without its alias/);
    },
    async 'metadata that the target would refuse is read, and named'(target) {
      const path = `identity/entity/id/${odd.id}`;
      assert.deepEqual((await target.read(path)).metadata, { 'cost center': '7' });
      assert.match((await target.call('POST', path, { policies: ['a'] })).text, /invalid characters/);
      assert.match(findingAt(exported.report().notes, path), /metadata key/);
    },
    async 'the target changes and deletes entities and groups in their buckets'(target) {
      const [, renamed, deleted] = crowd;
      await write(target, `identity/entity/id/${renamed}`, { name: 'own-identity-renamed' });
      await write(target, 'identity/entity-alias', {
        name: 'new',
        canonical_id: renamed,
        mount_accessor: accessor,
      });
      await target.must('DELETE', `identity/entity/id/${deleted}`);
      await target.must('DELETE', `identity/group/id/${large.id}`);
      await target.restart();
      await activeOf([target]);
      assert.equal((await target.read('identity/entity/name/own-identity-renamed')).aliases.length, 1);
      for (const path of [`entity/id/${deleted}`, `group/id/${large.id}`])
        assert.equal(await target.statusOf(`identity/${path}`), 404);
    },
  };
}

async function mfa(source: Site, { exported }: Context): Promise<Checks> {
  const method = async (body: object = {}): Promise<string> =>
    (await write(source, 'identity/mfa/method/totp', { issuer: 'example', ...body })).method_id;
  const enforce = (name: string, methodIds: readonly string[], entityIds: readonly string[]) =>
    write(source, `identity/mfa/login-enforcement/${USERS}-${name}`, {
      mfa_method_ids: methodIds,
      identity_entity_ids: entityIds,
    });
  const [open, other] = [await method({ enable_self_enrollment: true }), await method()];
  const [bob, cid, dan] = [
    await addUser(source, 'bob'),
    await addUser(source, 'cid'),
    await addUser(source, 'dan'),
  ];
  const generate = async (entity_id: string, method_id: string): Promise<string> =>
    (await write(source, 'identity/mfa/method/totp/admin-generate', { method_id, entity_id })).url;
  const url = await generate(bob.entity_id, open);
  // The app keeps the settings that the secret was generated with.
  await write(source, `identity/mfa/method/totp/${open}`, {
    issuer: 'example',
    digits: 8,
    enable_self_enrollment: true,
  });
  await enforce('open', [open], [bob.entity_id, cid.entity_id]);
  const former = await write(source, 'identity/entity');
  await enforce('merged', [other], [former.id]);
  await write(source, 'identity/entity/merge', { from_entity_ids: [former.id], to_entity_id: dan.entity_id });
  const ofDan = await generate(dan.entity_id, other);
  return {
    async 'without self-enrollment, only a user with a secret logs in'(target) {
      assert.match(
        findingAt(exported.report().losses, `identity/mfa/method/totp/${open}`),
        /self-enrollment/,
      );
      assert.deepEqual(
        [await passes(target, 'bob', open, url), await passes(target, 'cid', open, url)],
        [true, false],
      );
      const { mfa_request_id } = (await logIn(target, 'cid')).mfa_requirement;
      const body = { mfa_request_id, mfa_method_id: open };
      assert.notEqual(
        (await target.call('POST', 'identity/mfa/method/totp/self-enroll', body, { token: '' })).status,
        200,
      );
    },
    async 'an enforcement for a merged entity covers its successor'(target) {
      assert.equal(await passes(target, 'dan', other, ofDan), true);
    },
  };
}

async function provider(source: Site): Promise<Checks> {
  const eve = await addUser(source, 'eve');
  await addUser(source, 'fay');
  const { id } = await write(source, 'identity/group', { member_entity_ids: [eve.entity_id] });
  const base = `identity/oidc/provider/${USERS}`;
  await write(source, `identity/oidc/assignment/${USERS}`, { group_ids: [id] });
  await write(source, `identity/oidc/scope/${USERS}`, {
    template: '{"groups": {{identity.entity.groups.ids}}}',
  });
  await write(source, `identity/oidc/client/${USERS}`, { assignments: [USERS], redirect_uris: [CALLBACK] });
  const { client_id, client_secret } = await source.read(`identity/oidc/client/${USERS}`);
  await write(source, base, { allowed_client_ids: [client_id], scopes_supported: [USERS] });
  const { keys } = await source.must('GET', `${base}/.well-known/keys`);
  const authorize = async (site: Site, user: string) => {
    const body = {
      client_id,
      redirect_uri: CALLBACK,
      response_type: 'code',
      scope: `openid ${USERS}`,
      state: 's',
    };
    return (
      await site.call('POST', `${base}/authorize`, body, { token: (await logIn(site, user)).client_token })
    ).json;
  };
  const exchange = async (site: Site, secret: string) => {
    const { code } = await authorize(site, 'eve');
    const body = {
      code,
      grant_type: 'authorization_code',
      redirect_uri: CALLBACK,
      client_id,
      client_secret: secret,
    };
    return (await site.call('POST', `${base}/token`, body, { token: '' })).json;
  };
  return {
    async 'an OIDC client keeps its secret, its assignment and the default key'(target) {
      const [header = '', claims = '', signature = ''] = (
        await exchange(target, client_secret)
      ).id_token.split('.');
      const decoded = (part: string) => JSON.parse(Buffer.from(part, 'base64url').toString());
      const key = createPublicKey({
        format: 'jwk',
        key: keys.find(({ kid }: { kid: string }) => kid === decoded(header).kid),
      });
      assert.ok(
        verify('sha256', Buffer.from(`${header}.${claims}`), key, Buffer.from(signature, 'base64url')),
      );
      assert.deepEqual([decoded(claims).sub, decoded(claims).groups], [eve.entity_id, [id]]);
      assert.equal((await exchange(target, 'wrong')).error, 'invalid_client');
      assert.equal((await authorize(target, 'fay')).error, 'access_denied');
    },
  };
}

async function namespace(source: Site, { exported }: Context): Promise<Checks> {
  const suffix = `.${(await write(source, `sys/namespaces/${TEAM.slice(0, -1)}`)).id}`;
  await write(source, `sys/namespaces/${OTHER.slice(0, -1)}`);
  const [accessor, otherAccessor] = [await mountUsers(source, TEAM), await mountUsers(source, OTHER)];
  const [gus, hal] = [await addUser(source, 'gus', TEAM), await addUser(source, 'hal', OTHER)];
  exported.keep(gus.client_token);
  const outsider = (await addUser(source, 'ida')).entity_id;
  const group = await write(source, `${TEAM}identity/group`, {
    member_entity_ids: [gus.entity_id, outsider],
    policies: [USERS],
  });

  const { method_id } = await write(source, 'identity/mfa/method/totp', { issuer: 'example' });
  const generate = async (at: string, entity_id: string): Promise<string> =>
    (await write(source, `${at}identity/mfa/method/totp/admin-generate`, { method_id, entity_id })).url;
  const urls = { gus: await generate(TEAM, gus.entity_id), hal: await generate(OTHER, hal.entity_id) };
  const twin = { id: randomUUID(), name: 'twin', mfa_method_ids: [method_id] };
  await write(source, `${TEAM}sys/import/mfa-enforcement`, { ...twin, identity_group_ids: [group.id] });
  await write(source, `${OTHER}sys/import/mfa-enforcement`, {
    ...twin,
    auth_method_accessors: [otherAccessor],
  });

  await addUser(source, 'jon', TEAM);
  const gone = await write(source, `${TEAM}identity/mfa/method/totp`, { issuer: 'example' });
  const jon = await write(source, `${TEAM}identity/lookup/entity`, {
    alias_name: 'jon',
    alias_mount_accessor: accessor,
  });
  await write(source, `${OTHER}sys/import/mfa-method`, { id: gone.method_id, issuer: 'example' });
  const { url } = await write(source, `${TEAM}identity/mfa/method/totp/admin-generate`, {
    ...gone,
    entity_id: jon.id,
  });
  await write(source, `${TEAM}identity/mfa/login-enforcement/jon`, {
    mfa_method_ids: [gone.method_id],
    identity_entity_ids: [jon.id],
  });
  return {
    async 'in a namespace, IDs gain its suffix, and tokens keep their entity'(target) {
      assert.match(findingAt(exported.report().notes, `${TEAM}identity/entity`), /appends/);
      const data = await target.read(`${TEAM}auth/token/lookup-self`, gus.client_token);
      assert.deepEqual([data.entity_id, data.identity_policies], [gus.entity_id + suffix, [USERS]]);
    },
    async 'a member from another namespace is lost'(target) {
      const path = `${TEAM}identity/group/id/${group.id}`;
      assert.match(findingAt(exported.report().losses, path), /members from other namespaces/);
      assert.deepEqual((await target.read(path + suffix)).member_entity_ids, [gus.entity_id + suffix]);
    },
    async 'enforcements with one ID in two namespaces both apply, with the method of the root'(target) {
      assert.equal(await passes(target, 'gus', method_id, urls.gus, TEAM), true);
      assert.equal(await passes(target, 'hal', method_id, urls.hal, OTHER), true);
    },
    async 'an enforcement whose method is not exported refuses its logins'(target) {
      assert.match(
        findingAt(exported.report().losses, `${TEAM}identity/mfa/method/totp/${gone.method_id}`),
        /has its ID/,
      );
      assert.equal(await passes(target, 'jon', gone.method_id, url, TEAM), false);
      const headers = { 'X-Vault-MFA': `${gone.method_id}:${passcodeOf(url, Date.now())}` };
      const login = await target.call(
        'POST',
        `${TEAM}auth/${USERS}/login/jon`,
        { password: 'jon' },
        { token: '', headers },
      );
      assert.equal(login.status, 403);
    },
  };
}
