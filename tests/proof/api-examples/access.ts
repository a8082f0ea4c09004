/** The examples of policies, tokens, logins and identities. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { signer } from '../../../core/src/backends/auth/jose/testing/issuer.ts';
import { nodeCrypto } from '../../../server/src/crypto/node-crypto.ts';
import { directLibraries } from '../../../server/src/libraries/direct.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import type { Show } from './recorder.ts';

const GRANT = { token_policies: ['shop'], token_ttl: '1h' };

export async function tokens(show: Show): Promise<void> {
  await show('Write a policy.', 'POST sys/policies/acl/shop', {
    policy: 'path "secret/data/shop/*" { capabilities = ["read"] }',
  });
  await show('Read a policy.', 'GET sys/policies/acl/shop');
  await show('List the policies.', 'LIST sys/policies/acl');
  const { auth } = await show(
    'Create a token. It is returned in `auth.client_token`.',
    'POST auth/token/create',
    { policies: ['shop'], ttl: '1h' },
  );
  const own = { token: 'APP_TOKEN', set: { APP_TOKEN: auth.client_token, ACCESSOR: auth.accessor } };
  await show(
    'Look up the token that sends the request. `ttl` is the number of seconds left.',
    'GET auth/token/lookup-self',
    null,
    own,
  );
  await show(
    'Ask what a token may do on a path.',
    'POST sys/capabilities-self',
    { paths: ['secret/data/shop/database'] },
    own,
  );
  await show('Renew a token for two hours from now.', 'POST auth/token/renew-self', { increment: '2h' }, own);
  await show('Look up a token by its accessor.', 'POST auth/token/lookup-accessor', {
    accessor: '$ACCESSOR',
  });
  await show('Revoke a token, with its children and leases.', 'POST auth/token/revoke', {
    token: '$APP_TOKEN',
  });
}

export async function approle(show: Show): Promise<void> {
  await show('Enable AppRole at `auth/approle/`.', 'POST sys/auth/approle', { type: 'approle' });
  await show('Create a role.', 'POST auth/approle/role/shop', { ...GRANT, token_max_ttl: '24h' });
  const role = await show('Read the role ID.', 'GET auth/approle/role/shop/role-id');
  const secret = await show('Generate a secret ID.', 'POST auth/approle/role/shop/secret-id');
  await show(
    'Log in. Send `auth.client_token` in `X-Vault-Token` from then on.',
    'POST auth/approle/login',
    { role_id: '$ROLE_ID', secret_id: '$SECRET_ID' },
    { token: null, set: { ROLE_ID: role.data.role_id, SECRET_ID: secret.data.secret_id } },
  );
}

export async function identity(show: Show, site: Site): Promise<void> {
  await site.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await show(
    'Create a user.',
    'POST auth/userpass/users/ann',
    { password: '$PASSWORD', ...GRANT },
    { set: { PASSWORD: 'example' } },
  );
  const mount = await show('Read an auth method, with its accessor.', 'GET sys/auth/userpass');
  const entity = await show('Create an entity.', 'POST identity/entity', {
    name: 'ann',
    metadata: { team: 'shop' },
  });
  await show(
    'Link a user to an entity. `MOUNT_ACCESSOR` is the `accessor` in `sys/auth/userpass`.',
    'POST identity/entity-alias',
    { name: 'ann', canonical_id: '$ENTITY_ID', mount_accessor: '$MOUNT_ACCESSOR' },
    { set: { ENTITY_ID: entity.data.id, MOUNT_ACCESSOR: mount.data.accessor } },
  );
  await show('Create a group that grants a policy to its members.', 'POST identity/group', {
    name: 'shop-team',
    policies: ['shop'],
    member_entity_ids: ['$ENTITY_ID'],
  });
  await show('Read an entity, with its aliases and groups.', 'GET identity/entity/name/ann');
  await show('Log in.', 'POST auth/userpass/login/ann', { password: '$PASSWORD' }, { token: null });
}

export async function jwt(show: Show, site: Site): Promise<void> {
  const { pem, token } = await signed({ aud: 'holdfast', sub: 'project:shop' });
  await site.must('POST', 'sys/auth/jwt', { type: 'jwt' });
  await site.must('POST', 'auth/jwt/config', { jwt_validation_pubkeys: [pem] });
  await show('Create a role for the CI jobs of one project.', 'POST auth/jwt/role/shop', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: ['holdfast'],
    bound_subject: 'project:shop',
    ...GRANT,
  });
  await show(
    'Log in with a JWT of the configured issuer.',
    'POST auth/jwt/login',
    { role: 'shop', jwt: '$JWT' },
    { token: null, set: { JWT: token } },
  );
}

/** A mock API server responds to the token review. */
export async function kubernetes(show: Show, site: Site): Promise<void> {
  const user = { username: 'system:serviceaccount:production:shop', uid: crypto.randomUUID() };
  const { token } = await signed({
    aud: ['holdfast'],
    sub: user.username,
    'kubernetes.io': { namespace: 'production', serviceaccount: { name: 'shop', uid: user.uid } },
  });
  const { certFile, keyFile, caFile } = site.node.tls;
  const review = JSON.stringify({ status: { authenticated: true, user, audiences: ['holdfast'] } });
  await using server = createServer(
    { cert: readFileSync(certFile), key: readFileSync(keyFile) },
    (_, response) => response.writeHead(201, { connection: 'close' }).end(review),
  );
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  await site.must('POST', 'sys/auth/kubernetes', { type: 'kubernetes' });
  await site.must('POST', 'auth/kubernetes/config', {
    kubernetes_host: `https://127.0.0.1:${port}`,
    kubernetes_ca_cert: readFileSync(caFile, 'utf8'),
    disable_local_ca_jwt: true,
  });
  await show('Create a role for one service account.', 'POST auth/kubernetes/role/shop', {
    bound_service_account_names: ['shop'],
    bound_service_account_namespaces: ['production'],
    audience: 'holdfast',
    ...GRANT,
  });
  await show(
    "Log in. `JWT` is the pod's service account token, issued for the role's audience.",
    'POST auth/kubernetes/login',
    { role: 'shop', jwt: '$JWT' },
    { token: null, set: { JWT: token } },
  );
}

async function signed(claims: object): Promise<{ readonly pem: string; readonly token: string }> {
  const { pem, sign } = await signer(nodeCrypto(directLibraries), 'ES256');
  const iat = Math.floor(Date.now() / 1000);
  return { pem, token: await sign({ iat, exp: iat + 3600, ...claims }) };
}
