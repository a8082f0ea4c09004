/** Fills the identity store of one namespace, for the areas `identity` and `namespaces`. */
import assert from 'node:assert/strict';
import { createPublicKey, verify } from 'node:crypto';
import { passcodeOf } from '../../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { type Checks, sameReads } from './area.ts';

const HASHES = { RS256: 'sha256', ES384: 'sha384', EdDSA: null };

/** `namespace` is '' or has a trailing slash. `gainsSuffix`: the target appends the ID of the namespace to each ID. */
export async function fillIdentity(source: Site, namespace: string, gainsSuffix = false): Promise<Checks> {
  const at = (site: Site) => new Place(site, namespace);
  const accessors: string[] = [];
  for (const mount of ['identity-users', 'identity-local', 'identity-gone']) {
    await at(source).write(`sys/auth/${mount}`, { type: 'userpass', local: mount === 'identity-local' });
    accessors.push((await at(source).read(`sys/auth/${mount}`)).data.accessor);
  }
  const checks = {
    ...(await people(source, at, accessors)),
    ...(await mfa(source, at)),
    ...(await oidc(source, at, gainsSuffix)),
  };
  if (!gainsSuffix) return checks;
  const suffix = `.${(await at(source).read('identity/entity/name/identity-eve')).data.namespace_id}`;
  return Object.fromEntries(
    Object.entries(checks).map(([what, check]) => [what, (target) => check(withFormerIds(target, suffix))]),
  );
}

/** Adds `suffix` to the ID in a path, and removes it from those in a response. */
function withFormerIds(site: Site, suffix: string): Site {
  const call: Site['call'] = async (method, path, ...rest) => {
    const answer = await site.call(method, path.replace(/\/id\/[\w-]+$/, `$&${suffix}`), ...rest);
    const text = answer.text.replaceAll(new RegExp(`(?<=-[\\da-f]{12})\\${suffix}`, 'g'), '');
    return { ...answer, text, json: JSON.parse(text || '{}') };
  };
  return Object.create(site, { call: { value: call } });
}

class Place {
  readonly #site: Site;
  readonly #namespace: string;

  constructor(site: Site, namespace: string) {
    this.#site = site;
    this.#namespace = namespace;
  }

  read(path: string, token = this.#site.rootToken) {
    return this.#site.must('GET', this.#namespace + path, undefined, { token });
  }

  async write(path: string, body: object = {}) {
    return (await this.#site.must('POST', this.#namespace + path, body))?.data;
  }

  call(method: string, path: string, body?: object, token = this.#site.rootToken) {
    return this.#site.call(method, this.#namespace + path, body, { token });
  }

  addUser(user: string, mount = 'identity-users') {
    return this.write(`auth/${mount}/users/${user}`, { password: user });
  }

  /** Logs in. Returns undefined if the login is refused. */
  async logIn(user: string, mount = 'identity-users') {
    return (await this.call('POST', `auth/${mount}/login/${user}`, { password: user }, '')).json.auth;
  }

  sameReads(paths: readonly string[], except: readonly string[] = []) {
    return sameReads(
      this.#site,
      paths.map((path) => `${this.#namespace}identity/${path}`),
      except,
    );
  }
}

type At = (site: Site) => Place;

async function people(source: Site, at: At, accessors: readonly string[]): Promise<Checks> {
  const old = at(source);
  const create = async (kind: string, body: object): Promise<string> =>
    (await old.write(`identity/${kind}`, body)).id;
  const [users, local, gone] = accessors;
  await old.addUser('ann');
  await old.addUser('ann', 'identity-local');
  await old.addUser('eve');
  const before = await old.logIn('ann');
  const ann = await create('entity', {
    name: 'Identity Ann',
    metadata: { team: 'grün' },
    policies: ['identity-own'],
  });
  await old.write('identity/entity/merge', { from_entity_ids: [before.entity_id], to_entity_id: ann });
  const alias = await create('entity-alias', {
    name: 'ann',
    canonical_id: ann,
    mount_accessor: local,
    custom_metadata: { desk: '7' },
  });
  const eve = await create('entity', { name: 'identity-eve', disabled: true });
  await create('entity-alias', { name: 'Eve', canonical_id: eve, mount_accessor: users });
  await create('entity-alias', { name: 'eve', canonical_id: eve, mount_accessor: gone });
  await old.call('DELETE', 'sys/auth/identity-gone');

  await old.write('sys/policies/acl/identity-tokens', {
    policy: 'path "identity/oidc/token/*" { capabilities = ["read"] }',
  });
  const team = await create('group', {
    name: 'identity-team',
    member_entity_ids: [ann],
    metadata: { a: 'b' },
  });
  const all = await create('group', {
    name: 'identity-all',
    member_group_ids: [team],
    policies: ['identity-tokens'],
  });
  const external = await create('group', { name: 'identity-external', type: 'external' });
  await create('group-alias', { name: 'cn=ops', canonical_id: external, mount_accessor: users });
  const paths = [
    ...[ann, eve].map((id) => `entity/id/${id}`),
    ...[team, all, external].map((id) => `group/id/${id}`),
    `entity-alias/id/${alias}`,
  ];
  return {
    'entities, aliases and groups read the same': await old.sameReads(paths),
    async 'each alias leads to its entity, with the policies of nested groups'(target) {
      for (const mount of ['identity-users', 'identity-local']) {
        const { entity_id, identity_policies } = await at(target).logIn('ann', mount);
        assert.deepEqual([entity_id, identity_policies], [ann, ['identity-own', 'identity-tokens']]);
      }
    },
    async 'the token of a merged entity counts for its successor'(target) {
      await at(target).read(`identity/entity/id/${ann}`, before.client_token);
    },
    async 'a disabled entity logs in only after it is enabled'(target) {
      assert.equal(await at(target).logIn('eve'), undefined);
      await at(target).write(`identity/entity/id/${eve}`, { disabled: false });
      assert.equal((await at(target).logIn('eve')).entity_id, eve);
    },
  };
}

async function mfa(source: Site, at: At): Promise<Checks> {
  const old = at(source);
  const { method_id } = await old.write('identity/mfa/method/totp', {
    method_name: 'identity',
    issuer: 'example',
    algorithm: 'SHA256',
    digits: 8,
    max_validation_attempts: 3,
  });
  const enroll = async (user: string) => {
    await old.addUser(user);
    const { entity_id } = await old.logIn(user);
    const { url } = await old.write('identity/mfa/method/totp/admin-generate', { method_id, entity_id });
    return { user, entity_id, url };
  };
  const [bob, dan] = [await enroll('bob'), await enroll('dan')];
  await old.write('identity/mfa/method/totp/admin-destroy', { method_id, entity_id: dan.entity_id });
  const group = await old.write('identity/group', {
    name: 'identity-mfa',
    member_entity_ids: [bob.entity_id],
  });
  await old.write('identity/mfa/login-enforcement/identity', {
    mfa_method_ids: [method_id],
    identity_group_ids: [group.id],
    identity_entity_ids: [dan.entity_id],
  });
  const validate = async (place: Place, { user, url }: typeof bob) => {
    const { mfa_request_id } = (await place.logIn(user)).mfa_requirement;
    const body = { mfa_request_id, mfa_payload: { [method_id]: [passcodeOf(url, Date.now())] } };
    return (await place.call('POST', 'sys/mfa/validate', body, '')).status;
  };
  return {
    'login MFA reads the same': await old.sameReads([
      `mfa/method/totp/${method_id}`,
      'mfa/login-enforcement/identity',
    ]),
    async 'an enrolled secret passes, and a destroyed one does not'(target) {
      assert.deepEqual([await validate(at(target), bob), await validate(at(target), dan)], [200, 403]);
    },
  };
}

async function oidc(source: Site, at: At, gainsSuffix: boolean): Promise<Checks> {
  const old = at(source);
  const ann = await old.logIn('ann');
  const template = '{"team": {{identity.entity.metadata.team}}}';
  const settings = new Map<string, object>([['oidc/config', { issuer: 'https://vault.example' }]]);
  for (const algorithm of Object.keys(HASHES)) {
    settings.set(`oidc/key/${algorithm}`, { algorithm, allowed_client_ids: ['*'], rotation_period: '12h' });
    settings.set(`oidc/role/${algorithm}`, { key: algorithm, ttl: '1h', template });
  }
  settings
    .set('oidc/scope/team', { template, description: 'the team' })
    .set('oidc/assignment/ann', { entity_ids: [ann.entity_id] })
    .set('oidc/client/identity-wiki', {
      key: 'ES384',
      assignments: ['ann'],
      redirect_uris: ['https://wiki.example'],
      id_token_ttl: '1h',
    })
    .set('oidc/client/identity-app', { key: 'EdDSA', client_type: 'public' })
    .set('oidc/provider/identity', {
      issuer: 'https://id.example',
      scopes_supported: ['team'],
      allowed_client_ids: ['a'],
    });
  for (const [path, body] of settings) await old.write(`identity/${path}`, body);
  const tokenOf = async (place: Place, role: string): Promise<string> =>
    (await place.read(`identity/oidc/token/${role}`, ann.client_token)).data.token;
  const keysOf = async (place: Place) =>
    new Map<string, object>(
      (await place.read('identity/oidc/.well-known/keys')).keys.map((key: { kid: string }) => [key.kid, key]),
    );
  const ofRetiredKey = await tokenOf(old, 'ES384');
  await old.write('identity/oidc/key/ES384/rotate');
  const held = await keysOf(old);
  return {
    'identity tokens and the OIDC provider read the same': await old.sameReads(
      [...settings.keys()],
      ['authorization_code'],
    ),
    async 'the token of a retired key stays valid'(target) {
      const kid = kidOf(ofRetiredKey);
      assert.deepEqual((await keysOf(at(target))).get(kid), held.get(kid) ?? assert.fail(kid));
      // Introspection also looks for the entity that `sub` names.
      assert.equal(
        (await at(target).call('POST', 'identity/oidc/introspect', { token: ofRetiredKey })).json.active,
        !gainsSuffix,
      );
    },
    async 'the key set of the source verifies new tokens, also after a rotation'(target) {
      await at(target).write('identity/oidc/key/EdDSA/rotate');
      const served = await keysOf(at(target));
      for (const [role, hash] of Object.entries(HASHES)) {
        const [header = '', claims, signature = ''] = (await tokenOf(at(target), role)).split('.');
        const kid = kidOf(header);
        assert.deepEqual(served.get(kid), held.get(kid));
        const key = createPublicKey({ format: 'jwk', key: { ...held.get(kid) } });
        assert.ok(
          verify(
            hash,
            Buffer.from(`${header}.${claims}`),
            { key, dsaEncoding: 'ieee-p1363' },
            Buffer.from(signature, 'base64url'),
          ),
        );
      }
    },
    async 'the key default signs for its first role'(target) {
      const place = at(target);
      await place.write('identity/oidc/role/first', { key: 'default' });
      const { token } = (
        await place.read('identity/oidc/token/first', (await place.logIn('ann')).client_token)
      ).data;
      assert.ok((await keysOf(place)).has(kidOf(token)));
    },
  };
}

function kidOf(token: string): string {
  return JSON.parse(Buffer.from(token.split('.')[0] ?? '', 'base64url').toString()).kid;
}
