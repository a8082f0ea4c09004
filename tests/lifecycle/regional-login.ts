/**
 * A local auth mount of the performance secondary, in a namespace of its own. Its users keep their entities, their MFA, their
 * quota, and the rights that a group of a sibling gives them in the mode `any`.
 */
import assert from 'node:assert/strict';
import type { Answer } from '../../tools/cluster/api.ts';
import type { Deployment } from './deployment.ts';
import type { Server } from './server.ts';

const MOUNT = 'branch/auth/approle';
const USERS = ['guest', 'guarded', 'limited'];

/** Needs every cluster connected, for the version gate. */
export async function setUpRegionalLogin(deployment: Deployment): Promise<void> {
  const server = await secondaryOf(deployment);
  if (server === undefined) return;
  const post = (path: string, body: object = {}) => server.must('POST', path, body);
  for (const name of ['branch', 'library']) await post(`sys/namespaces/${name}`);
  await deployment.inSync();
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
  await deployment.inSync();
  await post('branch/identity/mfa/login-enforcement/guarded', {
    mfa_method_ids: method_id,
    identity_entity_ids: guarded,
  });
  await post('sys/config/group-policy-application', { group_policy_application_mode: 'any' });
  await post('library/sys/policies/acl/guest', { policy: 'path "sys/mounts" { capabilities = ["read"] }' });
  await post('library/identity/group', { member_entity_ids: guest, policies: 'guest' });
}

export async function checkRegionalLogin(deployment: Deployment): Promise<void> {
  const server = await secondaryOf(deployment);
  if (server === undefined) return;
  assert.equal((await logIn(server, 'limited')).status, 429, 'the local quota is lifted');
  assert.ok((await logIn(server, 'guarded')).json.auth?.mfa_requirement, 'a local login needs no MFA');
  const token = (await logIn(server, 'guest')).json.auth.client_token;
  await server.must('GET', 'library/sys/mounts', undefined, { token });
}

async function secondaryOf({ shape, performance }: Deployment): Promise<Server | undefined> {
  return shape.namespaces && !shape.release ? performance?.active() : undefined;
}

function logIn(server: Server, role_id: string) {
  return server.insist('POST', `${MOUNT}/login`, { role_id }, { token: '' });
}
