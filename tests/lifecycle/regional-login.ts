/**
 * Local auth mounts of the performance secondary, in a namespace of their own. Their users keep their entities, their MFA, their
 * quota, their external groups, and the rights that a group of a sibling gives them in the mode `any`.
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import type { Answer } from '../../tools/cluster/api.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import { signJwt } from '../../tools/cluster/jwt.ts';
import type { Deployment } from './deployment.ts';
import type { Server } from './server.ts';

const MOUNT = 'branch/auth/approle';
const USERS = ['guest', 'guarded', 'limited'];
const JWT = 'branch/auth/jwt';
const ISSUER = generateKeyPairSync('ed25519');

/** Needs every cluster connected, for the version gate. */
export async function setUpRegionalLogin(deployment: Deployment): Promise<void> {
  const server = await secondaryOf(deployment);
  if (server === undefined) return;
  const post = (path: string, body: object = {}) => server.must('POST', path, body);
  for (const name of ['branch', 'library']) await post(`sys/namespaces/${name}`);
  await deployment.settle();
  await post('branch/sys/auth/approle', { type: 'approle', local: true });
  const entities: string[] = [];
  for (const role_id of USERS) {
    await post(`${MOUNT}/role/${role_id}`, {
      role_id,
      bind_secret_id: false,
      token_bound_cidrs: '127.0.0.0/8',
    });
    const [first, second]: [Answer, Answer] = await Promise.all([
      logIn(server, role_id),
      logIn(server, role_id),
    ]);
    assert.equal(first.json.auth.entity_id, second.json.auth.entity_id);
    entities.push(first.json.auth.entity_id);
  }
  const [guest, guarded] = entities;
  await post('branch/sys/quotas/lease-count/full', { path: 'auth/approle', role: 'limited', max_leases: 2 });
  const { method_id } = (await post('branch/identity/mfa/method/totp', { issuer: 'Acme', qr_size: 0 })).data;
  await deployment.settle();
  await post('branch/identity/mfa/login-enforcement/guarded', {
    mfa_method_ids: method_id,
    identity_entity_ids: guarded,
  });
  await post('sys/config/group-policy-application', { group_policy_application_mode: 'any' });
  await post('library/sys/policies/acl/guest', { policy: 'path "sys/mounts" { capabilities = ["read"] }' });
  await post('library/identity/group', { member_entity_ids: guest, policies: 'guest' });
  await setUpExternalGroup(server);
}

export async function checkRegionalLogin(deployment: Deployment): Promise<void> {
  const server = await secondaryOf(deployment);
  if (server === undefined) return;
  assert.equal((await logIn(server, 'limited')).status, 429, 'the local quota is lifted');
  assert.ok((await logIn(server, 'guarded')).json.auth?.mfa_requirement, 'a local login needs no MFA');
  const token = (await logIn(server, 'guest')).json.auth.client_token;
  await server.must('GET', 'library/sys/mounts', undefined, { token });
  assert.deepEqual(await groupPolicies(server, 'member', ['staff']), ['staff'], 'the group alias is lost');
  assert.deepEqual(await groupPolicies(server, 'leaver', []), [], 'a former member is back in the group');
}

async function setUpExternalGroup(server: Server): Promise<void> {
  const post = (path: string, body: object) => server.must('POST', path, body);
  await post('branch/sys/auth/jwt', { type: 'jwt', local: true });
  const pem = ISSUER.publicKey.export({ type: 'spki', format: 'pem' });
  // It passes the version gate, but without custom schemas no login calls Google.
  const provider_config = { provider: 'gsuite', fetch_user_info: true };
  await post(`${JWT}/config`, { jwt_validation_pubkeys: pem, jwt_supported_algs: 'EdDSA', provider_config });
  await post(`${JWT}/role/app`, {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'app',
    groups_claim: 'groups',
  });
  const { accessor } = await server.read('branch/sys/auth/jwt');
  const { id } = (await post('branch/identity/group', { type: 'external', policies: 'staff' })).data;
  await post('branch/identity/group-alias', { name: 'staff', mount_accessor: accessor, canonical_id: id });
  // On a busy machine the alias may arrive after the response.
  await eventually(
    () => server.call('LIST', 'branch/identity/group-alias/id'),
    ({ status }) => status === 200,
  );
  const logins = ['member', 'member', 'leaver'].map((user) => groupPolicies(server, user, ['staff']));
  for (const policies of await Promise.all(logins)) assert.deepEqual(policies, ['staff']);
  assert.deepEqual(await groupPolicies(server, 'leaver', []), []);
}

/** Logs in with a JWT, and returns the policies from the user's groups. */
async function groupPolicies(
  server: Server,
  sub: string,
  groups: readonly string[],
): Promise<readonly string[]> {
  const iat = Math.floor(Date.now() / 1000);
  const jwt = signJwt({ alg: 'EdDSA' }, { sub, groups, aud: 'app', iat, exp: iat + 600 }, ISSUER.privateKey);
  const { auth } = await server.must('POST', `${JWT}/login`, { role: 'app', jwt }, { token: '' });
  return auth.identity_policies ?? [];
}

async function secondaryOf({ shape, performance }: Deployment): Promise<Server | undefined> {
  return shape.namespaces ? performance?.active() : undefined;
}

function logIn(server: Server, role_id: string) {
  return server.insist('POST', `${MOUNT}/login`, { role_id }, { token: '' });
}
