/** Vault Agent, Vault Proxy and Spring Vault at the public address, through a failover that loses their logins and leases. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { type Deployment, startProduction } from '../../../tools/cluster/production.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { needJars, needVault } from '../../../tools/need.ts';
import { type Credentials, startPostgresql } from '../../proof/databases/servers.ts';
import { PATIENT, standbyOf } from '../on-call.ts';
import { untilOutput } from '../waiting.ts';

type Secret = { readonly lease_id: string; readonly data: Credentials };
type Place = {
  readonly deployment: Deployment;
  readonly workspace: Workspace;
  readonly roleId: string;
  readonly secretId: string;
};
type Client = {
  readonly tokenTtl: string;
  readonly leaseTtl: string;
  /** `secret` is what the application would use now. */
  prepare(place: Place): Promise<{ readonly command: readonly string[]; secret(): Promise<Secret> }>;
};

const SPRING = join(import.meta.dirname, 'spring');
const RECOVERY_MS_MAX = 240_000;
const POLICY =
  'path "database/creds/*" { capabilities = ["read"] }\npath "apps/*" { capabilities = ["read"] }';

/** The tokens of the agent and the proxy outlast the test, so only an error can make them log in again. */
const CLIENTS: Readonly<Record<string, Client>> = {
  agent: {
    tokenTtl: '24h',
    leaseTtl: '30s',
    async prepare(place) {
      const file = join(place.workspace.folder, 'secret.json');
      const contents =
        '{{ with secret "database/creds/agent" }}{"lease_id":"{{ .LeaseID }}","data":{{ .Data | toJSON }}}{{ end }}';
      const template = `template {\ndestination = "${file}"\ncontents = ${JSON.stringify(contents)}\n}`;
      return { command: vaultCommand('agent', place, template), secret: async () => secretIn(file) };
    },
  },
  proxy: {
    tokenTtl: '24h',
    leaseTtl: '24h',
    async prepare(place) {
      const address = `127.0.0.1:${await freePort()}`;
      const settings = `cache {}\napi_proxy { use_auto_auth_token = "force" }\nlistener "tcp" {\naddress = "${address}"\ntls_disable = true\n}`;
      const env = { HOME: place.workspace.folder, VAULT_ADDR: `http://${address}`, VAULT_FORMAT: 'json' };
      const vault = (...args: readonly string[]) => promisify(execFile)(needVault(), args, { env });
      return {
        command: vaultCommand('proxy', place, settings),
        async secret() {
          // The lease comes from the proxy's cache, so only this read meets the lost token.
          await vault('kv', 'get', 'apps/settings');
          return JSON.parse((await vault('read', 'database/creds/proxy')).stdout);
        },
      };
    },
  },
  // It renews a token 5 s before its end, and a lease 60 s before.
  spring: {
    tokenTtl: '40s',
    leaseTtl: '75s',
    async prepare({ deployment, workspace, roleId, secretId }) {
      const file = join(workspace.folder, 'secret.json');
      const properties = Object.entries({
        uri: deployment.publicAddress,
        'ssl.trust-store': `file:${deployment.caFile}`,
        'ssl.trust-store-type': 'PEM',
        authentication: 'APPROLE',
        'app-role.role-id': roleId,
        'app-role.secret-id': secretId,
      }).map(([name, value]) => `-Dvault.${name}=${value}`);
      const java = [
        'java',
        '-XX:TieredStopAtLevel=1',
        '-cp',
        needJars(join(SPRING, 'pom.xml')),
        ...properties,
      ];
      return {
        command: [...java, join(SPRING, 'Application.java'), 'database/creds/spring', file],
        secret: async () => secretIn(file),
      };
    },
  },
};

test('clients recover without a restart from a failover that lost their login and their lease', async (t) => {
  const [deployment, database] = await Promise.all([
    startProduction(t, { description: PATIENT }),
    startPostgresql(t),
  ]);
  const [frankfurt, dublin] = deployment.sites;
  const first = await frankfurt.active();
  await insist(first, 'sys/mounts/apps', { type: 'kv' });
  await insist(first, 'apps/settings', { color: 'red' });
  await insist(first, 'sys/mounts/database', { type: 'database' });
  await insist(first, 'database/config/shop', {
    ...database.config,
    ...(await database.addUser('engine')),
    allowed_roles: '*',
  });
  await insist(first, 'sys/policy/app', { policy: POLICY });
  await insist(first, 'sys/auth/approle', { type: 'approle' });
  const clients = [];
  for (const [name, { tokenTtl, leaseTtl, prepare }] of Object.entries(CLIENTS)) {
    const role = { db_name: 'shop', creation_statements: database.creation, default_ttl: leaseTtl };
    await insist(first, `database/roles/${name}`, role);
    await insist(first, `auth/approle/role/${name}`, {
      role_id: name,
      token_policies: 'app',
      token_ttl: tokenTtl,
    });
    const secretId = (await insist(first, `auth/approle/role/${name}/secret-id`, {})).data.secret_id;
    const workspace = new Workspace(t, name);
    const { command, secret } = await prepare({ deployment, workspace, roleId: name, secretId });
    const daemon = new Daemon(workspace, ['env', `HOME=${workspace.folder}`, ...command]);
    const replaced = (old: Secret) =>
      until(
        () => `${name} has a new user:\n${daemon.output}`,
        async () => {
          const now = await secret().catch(() => old);
          return now.lease_id !== old.lease_id && now;
        },
        RECOVERY_MS_MAX,
      );
    clients.push({ name, daemon, secret, replaced });
  }
  await settled(frankfurt, dublin);

  await dublin.stop('SIGKILL');
  await Promise.all(clients.map(({ daemon, secret }) => daemon.start(secret)));
  const started = await Promise.all(
    clients.map(async (client) => ({ ...client, lost: await client.secret() })),
  );
  const { keys: logins } = (await insist(first, 'sys/leases/lookup/auth/approle/login', undefined, 'LIST'))
    .data;
  assert.equal(logins.length, clients.length);
  await frankfurt.stop('SIGKILL');
  await dublin.resume();
  const standby = await standbyOf(dublin);
  await untilOutput(
    () => deployment.cli(standby, ['operator', 'dr', 'failover', '-cluster=dublin']),
    ({ status }) => status === 0,
  );

  const second = await dublin.active();
  const isKnown = async (lease_id: string) =>
    (await second.call('PUT', 'sys/leases/lookup', { lease_id })).status === 200;
  for (const id of logins) assert.equal(await isKnown(`auth/approle/login/${id}`), false);
  for (const { name, daemon, secret, replaced, lost } of started) {
    await t.test(name, async () => {
      const { lease_id, data } = await replaced(lost);
      assert.deepEqual([await isKnown(lost.lease_id), await isKnown(lease_id)], [false, true]);
      assert.ok(await database.letsIn(data));
      assert.equal(daemon.exitCode, null);
    });
    if (name !== 'spring') continue;
    await t.test('spring also replaces a user that the database has lost', async () => {
      const dropped = await secret();
      await database.run(`DROP OWNED BY "${dropped.data.username}"; DROP ROLE "${dropped.data.username}"`);
      assert.ok(await database.letsIn((await replaced(dropped)).data));
    });
  }
});

function secretIn(file: string): Secret {
  return JSON.parse(readFileSync(file, 'utf8'));
}

function vaultCommand(
  command: string,
  { deployment, workspace, roleId, secretId }: Place,
  settings: string,
): readonly string[] {
  const config = `vault {
  address = "${deployment.publicAddress}"
  ca_cert = "${deployment.caFile}"
}
auto_auth {
  method "approle" {
    config = {
      role_id_file_path                   = "${workspace.write('role-id', roleId)}"
      secret_id_file_path                 = "${workspace.write('secret-id', secretId)}"
      remove_secret_id_file_after_reading = false
    }
  }
}
${settings}
`;
  return [needVault(), command, `-config=${workspace.write('config.hcl', config)}`];
}
