/** Fills an OpenBao as some years of use would. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import type { Server } from './beside.ts';

/** Sends a request, and returns the `data` or `auth` of its response. Fails the test unless the status is 2xx. */
export type Ask = (method: string, path: string, body?: object) => Promise<AnyJson>;

export function asking(server: Server): Ask {
  return async (method, path, body) => {
    const { status, json } = await server.ask({ method, path, body, token: server.rootToken, headers: {} });
    assert.ok(status < 300, `${method} ${path}: ${status} ${json?.errors}`);
    return json?.auth ?? json?.data;
  };
}

export const ODD_PATH = `team/${encodeURIComponent('zoë 100% a+b?#')}`;
export const MESSAGE = { plaintext: 'bW92ZWQ=', input: 'bW92ZWQ=', context: 'dGVuYW50' };

const CEL = { cel_program: { expression: 'false' } };

/** Transit keys by name. The first cannot leave the server, the second allows a backup, and the others only an export. */
export const TRANSIT_KEYS: Readonly<Record<string, object>> = {
  locked: { type: 'xchacha20-poly1305' },
  backed: { exportable: true, allow_plaintext_backup: true },
  equal: { exportable: true, derived: true, convergent_encryption: true, auto_rotate_period: '8760h' },
  rsa: { exportable: true, type: 'rsa-2048' },
  ecdsa: { exportable: true, type: 'ecdsa-p384' },
  ed: { exportable: true, type: 'ed25519' },
  mac: { exportable: true, type: 'hmac', key_size: 40 },
};

/** Fills the server, and returns what its clients hold. `database` is the address of a PostgreSQL with the user `app`. */
export async function liveIn(ask: Ask, database: string) {
  for (const type of ['kv', 'transit', 'ssh', 'totp', 'pki', 'database', 'rabbitmq']) {
    await ask('POST', `sys/mounts/${type}`, {
      type,
      description: `our ${type}`,
      config: { max_lease_ttl: '9000h', audit_non_hmac_request_keys: ['name'] },
    });
  }
  for (const type of ['userpass', 'approle', 'jwt', 'kubernetes', 'cert'])
    await ask('POST', `sys/auth/${type}`, { type });
  await secrets(ask);
  await engines(ask, database);
  const certificates = await authorities(ask);
  return { ...certificates, ...(await machines(ask, certificates.root)), ...(await people(ask)) };
}

async function secrets(ask: Ask): Promise<void> {
  await ask('POST', 'secret/config', { max_versions: 5 });
  for (let version = 1; version <= 8; version++)
    await ask('POST', 'secret/data/app', { data: { version, filling: 'x'.repeat(150_000) } });
  await ask('POST', 'secret/delete/app', { versions: [5] });
  await ask('POST', 'secret/destroy/app', { versions: [6] });
  await ask('POST', 'secret/metadata/app', {
    custom_metadata: { owner: 'shop' },
    cas_required: true,
    delete_version_after: '1000h',
  });
  await ask('POST', 'secret/metadata/planned', { max_versions: 2 });
  for (const path of [ODD_PATH, 'team', 'home/ann'])
    await ask('POST', `secret/data/${path}`, { data: { path, nested: [null, { a: 1.5 }] } });
  await ask('POST', 'kv/deep/down/old', { password: 'hunter2', ttl: '1h' });
}

async function engines(ask: Ask, database: string): Promise<void> {
  for (const [name, settings] of Object.entries(TRANSIT_KEYS)) {
    await ask('POST', `transit/keys/${name}`, settings);
    await ask('POST', `transit/keys/${name}/rotate`);
  }
  await ask('POST', 'ssh/config/ca', { key_type: 'ed25519' });
  const { issuer_id } = await ask('POST', 'ssh/issuers/import/next', { key_type: 'ec' });
  await ask('POST', 'ssh/roles/ca', {
    key_type: 'ca',
    allow_user_certificates: true,
    allowed_users: 'ann',
    default_user: 'ann',
    issuer_ref: issuer_id,
  });
  await ask('POST', 'ssh/roles/otp', { key_type: 'otp', default_user: 'ann' });
  await ask('POST', 'ssh/config/zeroaddress', { roles: 'otp' });
  await ask('POST', 'totp/keys/shop', {
    generate: true,
    issuer: 'Shop',
    account_name: 'ann',
    algorithm: 'SHA256',
    period: '1h',
  });
  const { username, password, host, pathname } = new URL(database);
  const connection_url = `postgresql://{{username}}:{{password}}@${host}${pathname}`;
  await ask('POST', 'database/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url,
    username,
    password: decodeURIComponent(password),
    allowed_roles: '*',
  });
  await ask('POST', 'database/roles/reader', {
    db_name: 'shop',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    default_ttl: '1h',
  });
  await ask('POST', 'database/static-roles/app', {
    db_name: 'shop',
    username: 'app',
    rotation_period: '24h',
  });
}

async function authorities(ask: Ask) {
  const root = await ask('POST', 'pki/root/generate/internal', {
    common_name: 'Root',
    key_type: 'ec',
    ttl: '8000h',
    issuer_name: 'root',
    key_name: 'of-root',
  });
  for (const name of ['issuing', 'retired']) {
    const { csr } = await ask('POST', 'pki/intermediate/generate/internal', {
      common_name: name,
      key_type: 'ec',
    });
    const { certificate } = await ask('POST', 'pki/root/sign-intermediate', { csr, ttl: '4000h' });
    const { imported_issuers } = await ask('POST', 'pki/intermediate/set-signed', { certificate });
    await ask('POST', `pki/issuer/${imported_issuers[0]}`, {
      issuer_name: name,
      manual_chain: ['self', 'root'],
    });
  }
  await ask('POST', 'pki/issuer/retired/revoke');
  await ask('POST', 'pki/config/issuers', { default: 'issuing' });
  await ask('POST', 'pki/config/urls', {
    crl_distribution_points: 'http://pki.example.com/crl',
    delta_crl_distribution_points: 'http://pki.example.com/delta',
  });
  await ask('POST', 'pki/roles/web', {
    allowed_domains: 'example.com',
    allow_subdomains: true,
    key_type: 'ec',
    ttl: '24h',
    allowed_ip_sans_cidr: '10.0.0.0/8',
    not_after_bound: 'forbid',
    not_before_bound: 'forbid',
  });
  await ask('POST', 'pki/cel/roles/own', CEL);
  await ask('POST', 'pki/root/generate/internal', { common_name: 'Later', key_type: 'mldsa' });
  const issue = async (): Promise<string> =>
    (await ask('POST', 'pki/issue/web', { common_name: 'www.example.com' })).serial_number;
  const [revoked, valid] = [await issue(), await issue()];
  await ask('POST', 'pki/revoke', { serial_number: revoked });
  return { root: String(root.certificate), revoked, valid };
}

async function machines(ask: Ask, certificate: string) {
  const publicKey = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' });
  await ask('POST', 'auth/jwt/config', { jwt_validation_pubkeys: [publicKey], bound_issuer: 'ci' });
  await ask('POST', 'auth/jwt/role/ci', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_claims: { branch: ['main'] },
    policies: 'own',
  });
  await ask('POST', 'auth/jwt/cel/role/own', CEL);
  await ask('POST', 'auth/kubernetes/config', {
    kubernetes_host: 'https://kubernetes.test',
    kubernetes_ca_cert: certificate,
    disable_local_ca_jwt: true,
  });
  await ask('POST', 'auth/kubernetes/role/pods', {
    bound_service_account_names: 'a',
    bound_service_account_namespaces: 'b',
  });
  await ask('POST', 'auth/cert/certs/web', {
    certificate,
    allowed_dns_sans: '*.example.com',
    token_ttl: '1h',
  });
  await ask('POST', 'auth/cert/crls/own', await ask('GET', 'pki/issuer/issuing/crl'));
  await ask('POST', 'auth/token/roles/nightly', {
    allowed_policies: 'own',
    token_period: '1h',
    token_num_uses: 3,
  });
  await ask('POST', 'auth/approle/role/shop', {
    token_policies: 'own',
    secret_id_ttl: '24h',
    secret_id_num_uses: 9,
    secret_id_bound_cidrs: '127.0.0.0/8',
  });
  await ask('POST', 'sys/quotas/rate-limit/logins', { path: 'auth/approle/', rate: 1000 });
  await ask('POST', 'sys/config/cors', { allowed_origins: 'https://shop.example.com' });
  await ask('POST', 'sys/config/auditing/request-headers/x-trace', { hmac: true });
  await ask('POST', 'sys/policies/password/pin', {
    policy: 'length = 8\nrule "charset" { charset = "0123456789" }',
  });
  const { secret_id } = await ask('POST', 'auth/approle/role/shop/secret-id');
  return { login: { secret_id, ...(await ask('GET', 'auth/approle/role/shop/role-id')) } };
}

async function people(ask: Ask) {
  const { accessor } = await ask('GET', 'sys/auth/userpass');
  await ask('POST', 'sys/auth/userpass/tune', {
    listing_visibility: 'unauth',
    user_lockout_config: { lockout_threshold: '7' },
  });
  await ask('POST', 'sys/policies/acl/own', {
    policy: `path "secret/data/home/{{identity.entity.aliases.${accessor}.name}}" { capabilities = ["read"] }`,
  });
  await ask('POST', 'auth/userpass/users/ann', { password: 'of ann', token_ttl: '2h' });
  const { entity_id } = await ask('POST', 'auth/userpass/login/ann', { password: 'of ann' });
  await ask('POST', `identity/entity/id/${entity_id}`, { name: 'ann', metadata: { floor: '3' } });
  let members: object = { member_entity_ids: [entity_id] };
  for (const name of ['team', 'department', 'company']) {
    members = {
      member_group_ids: [
        (
          await ask('POST', 'identity/group', {
            name,
            ...members,
            policies: name === 'company' ? 'own' : 'other',
          })
        ).id,
      ],
    };
  }
  const { id } = await ask('POST', 'identity/group', { name: 'outside', type: 'external' });
  await ask('POST', 'identity/group-alias', {
    name: 'admins',
    canonical_id: id,
    mount_accessor: (await ask('GET', 'sys/auth/jwt')).accessor,
  });
  await ask('POST', 'identity/oidc/key/shop', { algorithm: 'ES256', allowed_client_ids: '*' });
  await ask('POST', 'identity/oidc/role/shop', { key: 'shop', ttl: '1h' });
  await ask('POST', 'identity/oidc/client/wiki', { key: 'shop', assignments: 'allow_all' });
  await ask('POST', 'identity/oidc/provider/staff', {});
  return { entityId: String(entity_id) };
}
