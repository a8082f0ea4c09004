/** Two clusters with what a small company would keep in them, and a third one that is new. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ROLE as LDAP_ROLE, PEOPLE } from '@holdfast/core/backends/directory/testing/memory-directory';
import { follow, type Site, startSite, startUninitialized } from '../../tools/cluster/builder.ts';
import { type ClusterNode, until } from '../../tools/cluster/node.ts';

const POLICIES: Readonly<Record<string, string>> = {
  'ci-deploy': `# The pipeline reads what it deploys, and nothing else.
path "secret/data/infra/*" {
  capabilities = ["read"]
}

path "secret/metadata/infra/*" {
  capabilities = ["list"]
}
`,
  'payments-read': `# The payments team reads its own secrets.
path "secret/data/payments/*" {
  capabilities = ["read", "list"]
}
`,
  'platform-admin': `# Everything below secret/, and the users.
path "secret/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
}

path "auth/userpass/users/*" {
  capabilities = ["create", "read", "update", "list"]
}
`,
};

const SECRETS: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  'payments/stripe': { publishable: 'pk_live_51H8xq', secret: 'sk_live_9fJ2kQ' },
  'payments/paypal': { client: 'AQkquBDf1zctJOWG', secret: 'EO422dn3gQLgDbuw' },
  'infra/registry': { username: 'deploy', password: 'Rk3-vv0m-77' },
  'infra/dns/provider': { account: 'shop', key: 'f6a1c2d4' },
  'web/session': { key: '0f9a77c1d2b34e58', rotated: '2026-10-02' },
  'web/smtp': { host: 'mail.example.com', username: 'noreply', password: 'n0-reply' },
  welcome: { text: 'Ask the platform team for access.' },
};

const DATABASE: readonly Readonly<Record<string, unknown>>[] = [
  { username: 'payments', password: 'first-one' },
  { username: 'payments', password: 'second-one', host: 'db1.internal' },
  { username: 'payments_app', password: 'kT9-third', host: 'db1.internal', port: 5432 },
  {
    username: 'payments_app',
    password: 'kT9-fourth',
    host: 'db2.internal',
    port: 5432,
    tls: { verify: true },
  },
];

export class Scene implements AsyncDisposable {
  /** The primary, until `fence`. */
  readonly frankfurt: Site;
  readonly dublin: Site;
  /** Not initialised until a test does it. */
  readonly lisbon: ClusterNode;
  /** Of a token that has an accessor, a name and an end. */
  accessor = '';
  mfaMethod = '';
  /** Ids of the entity of ann, and of a group that she is in. */
  entity = '';
  group = '';
  readonly #ends: (() => Promise<void>)[];

  private constructor(frankfurt: Site, dublin: Site, lisbon: ClusterNode, ends: (() => Promise<void>)[]) {
    this.frankfurt = frankfurt;
    this.dublin = dublin;
    this.lisbon = lisbon;
    this.#ends = ends;
  }

  static async start(): Promise<Scene> {
    const ends: (() => Promise<void>)[] = [];
    const cleanup = { after: (end: () => Promise<void>): void => void ends.push(end) };
    const shares = { shares: 5, threshold: 3 };
    const [frankfurt, dublin, lisbon] = await Promise.all([
      startSite(cleanup, 'frankfurt', shares),
      startSite(cleanup, 'dublin', shares),
      startUninitialized(cleanup, 'lisbon'),
    ]);
    const scene = new Scene(frankfurt, dublin, lisbon.node, ends);
    await scene.#fill();
    return scene;
  }

  async #fill(): Promise<void> {
    const site = this.frankfurt;
    await site.must('POST', 'sys/mounts/secret', {
      type: 'kv',
      options: { version: '2' },
      description: 'Secrets of all teams',
    });
    await site.must('POST', 'sys/mounts/legacy', {
      type: 'kv',
      description: 'Scripts of the old data centre',
    });
    for (const [name, policy] of Object.entries(POLICIES)) {
      await site.putPolicy(name, policy);
    }
    await site.must('POST', 'sys/namespaces/engineering', { custom_metadata: { owner: 'platform team' } });
    await site.must('POST', 'engineering/sys/namespaces/payments', {});
    await site.must('POST', 'sys/namespaces/contractors', {});
    await site.must('POST', 'sys/namespaces/api-lock/lock/contractors', {});
    for (const data of DATABASE) await site.must('POST', 'secret/data/payments/database', { data });
    await site.must('POST', 'secret/delete/payments/database', { versions: [2] });
    await site.must('POST', 'secret/destroy/payments/database', { versions: [1] });
    await site.must('POST', 'secret/undelete/payments/database', { versions: [4] });
    await site.must('POST', 'secret/metadata/payments/database', {
      custom_metadata: { owner: 'payments team', rotation: 'quarterly' },
    });
    for (const [path, data] of Object.entries(SECRETS))
      await site.must('POST', `secret/data/${path}`, { data });
    await site.must('POST', 'legacy/backup', { passphrase: 'correct horse' });
    await site.must('POST', 'sys/auth/userpass', { type: 'userpass', description: 'People' });
    await site.must('POST', 'sys/auth/userpass/tune', {
      listing_visibility: 'unauth',
      default_lease_ttl: '8h',
    });
    for (const [name, policies] of [
      ['ann', 'platform-admin'],
      ['bob', 'payments-read'],
      ['carla', 'payments-read,ci-deploy'],
      ['dimitri', 'ci-deploy'],
    ] as const) {
      await site.must('POST', `auth/userpass/users/${name}`, {
        password: 'pass-of-the-scene',
        token_policies: policies,
      });
      await site.logIn(`auth/userpass/login/${name}`, { password: 'pass-of-the-scene' });
    }
    await this.#fillAccess();
    const method = await site.must('POST', 'identity/mfa/method/totp', {
      method_name: 'phone',
      issuer: 'Shop',
    });
    this.mfaMethod = method.data.method_id;
    await site.must('POST', 'identity/mfa/login-enforcement/admins', {
      mfa_method_ids: this.mfaMethod,
      identity_entity_ids: (await site.must('POST', 'identity/entity', { name: 'on-call' })).data.id,
    });
    await site.must('POST', 'sys/quotas/rate-limit/cubbyhole', { path: 'cubbyhole', rate: 500 });
    await site.must('POST', 'auth/token/roles/deploy', {
      allowed_policies: ['ci-deploy'],
      token_period: '24h',
    });
    const made = await site.must('POST', 'auth/token/create', {
      policies: ['ci-deploy'],
      display_name: 'pipeline',
      ttl: '12h',
      explicit_max_ttl: '72h',
    });
    this.accessor = made.auth.accessor;
    await site.must('POST', 'auth/token/create', {
      policies: ['payments-read'],
      display_name: 'batch-job',
      period: '24h',
    });
    await site.must('PUT', 'sys/audit/file', {
      type: 'file',
      description: 'Shipped to the log archive',
      options: { file_path: join(site.node.folder, 'audit.log') },
    });
    await follow(site, this.dublin, 'dublin');
  }

  /** Applications, keys, and who is who. */
  async #fillAccess(): Promise<void> {
    const site = this.frankfurt;
    for (const [type, description] of [
      ['approle', 'Applications of the shop'],
      ['oidc', 'Staff, by their browser'],
    ] as const) {
      await site.must('POST', `sys/auth/${type}`, { type, description });
    }
    await site.must('POST', 'auth/approle/role/billing', {
      token_policies: 'payments-read',
      token_ttl: '1h',
      secret_id_ttl: '24h',
    });
    await site.must('POST', 'auth/approle/role/billing/secret-id', {});
    await site.must('POST', 'sys/mounts/database', { type: 'database', description: 'Users of the shop' });
    // Unverified, the connection is never opened.
    await site.must('POST', 'database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: 'postgresql://{{username}}:{{password}}@127.0.0.1:1/shop',
      username: 'holdfast',
      password: 'pass-of-the-scene',
      allowed_roles: 'reader',
      verify_connection: false,
    });
    await site.must('POST', 'database/roles/reader', {
      db_name: 'shop',
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
      default_ttl: '1h',
    });
    await site.must('POST', 'sys/mounts/ldap', { type: 'ldap' });
    // Without a bind password the engine connects to nobody.
    await site.must('POST', 'ldap/config', {
      url: 'ldaps://ldap.example.test',
      binddn: 'cn=engine',
      userdn: PEOPLE,
    });
    await site.must('POST', 'ldap/role/shop/reader', LDAP_ROLE);
    await site.must('POST', 'sys/mounts/aws', { type: 'aws' });
    // Without its secret key the engine calls nobody.
    await site.must('POST', 'aws/config/root', {
      access_key: 'AKIAEXAMPLE',
      iam_endpoint: 'http://127.0.0.1:1',
      sts_endpoint: 'http://127.0.0.1:1',
    });
    await site.must('POST', 'aws/roles/deploy', {
      credential_type: 'assumed_role',
      role_arns: 'arn:aws:iam::123456789012:role/deploy',
    });
    for (const type of ['ssh', 'totp']) await site.must('POST', `sys/mounts/${type}`, { type });
    await site.must('POST', 'ssh/issuers/import/first', { key_type: 'ed25519' });
    await site.must('POST', 'ssh/roles/admins', {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_users: 'ann',
    });
    await site.must('POST', 'totp/keys/admins', {
      generate: true,
      issuer: 'Shop',
      account_name: 'admins@example.com',
    });
    await site.must('POST', 'sys/mounts/transit', {
      type: 'transit',
      description: 'Card numbers and receipts',
    });
    await site.must('POST', 'sys/mounts/pki', { type: 'pki', description: 'Certificates of services' });
    await site.must('POST', 'pki/root/generate/internal', { common_name: 'Example Root', key_type: 'ec' });
    await site.must('POST', 'pki/roles/web', { key_type: 'ec', ttl: '24h' });
    await site.must('POST', 'transit/keys/orders', { auto_rotate_period: '720h' });
    await site.must('POST', 'transit/keys/orders/rotate');
    const from = { min_decryption_version: 2, min_encryption_version: 2 };
    await site.must('POST', 'transit/keys/orders/config', from);
    await site.must('POST', 'transit/keys/receipts', { type: 'ecdsa-p256', exportable: true });
    const auth = await site.read('sys/auth');
    const alias = { alias_name: 'ann', alias_mount_accessor: auth['userpass/'].accessor };
    this.entity = (await site.must('POST', 'identity/lookup/entity', alias)).data.id;
    await site.must('POST', `identity/entity/id/${this.entity}`, { name: 'ann.miller' });
    const group = { name: 'platform', policies: 'ci-deploy', member_entity_ids: this.entity };
    this.group = (await site.must('POST', 'identity/group', group)).data.id;
    await site.must('POST', 'identity/oidc/client/grafana', {
      redirect_uris: 'https://grafana.example.com/login/generic_oauth',
      assignments: 'allow_all',
    });
    const wrong = { password: 'not-hers' };
    for (let attempt = 0; attempt < 5; attempt += 1) {
      await site.tryLogin('auth/userpass/login/dimitri', wrong);
    }
  }

  /** Promotes the secondary while the primary runs, and waits until that one has noticed. */
  async fence(): Promise<void> {
    await this.dublin.promote();
    await until('the old primary is fenced', async () => (await this.frankfurt.drStatus()).role === 'fenced');
  }

  /** The id of a lease of a login of ann. */
  async lease(): Promise<string> {
    const prefix = 'auth/userpass/login/ann';
    const { data } = await this.frankfurt.must('LIST', `sys/leases/lookup/${prefix}`);
    assert.ok(Array.isArray(data.keys));
    return `${prefix}/${String(data.keys[0])}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const end of this.#ends.reverse()) await end();
  }
}
