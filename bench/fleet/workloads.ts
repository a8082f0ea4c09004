/** The workloads of `fleet`, in the order in which they run. Their names have the default sizes. */
import { hash, randomUUID } from 'node:crypto';
import { anyOf, type Clients, eachOf } from '../rig/clients.ts';
import { logIn, readsWith, teamName } from '../rig/people.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import { databaseCredentials, pkiIssue, pkiSign, sshSign, transit } from './engines.ts';
import { certLogin, jwtLogin, kubernetesLogin } from './logins.ts';
import type { Stage } from './stage.ts';

export type Workload = {
  readonly name: string;
  setUp(stage: Stage): Promise<Clients>;
  /** The minimum ratio to OpenBao, if it is higher than the default. */
  readonly least?: number;
  /** It is the first to use a large part of the server, and so warms up longer. */
  readonly isCold?: boolean;
};

const LOGGED_IN = { least: 2 };
const APPROLE_TOKENS = 20;
const BUSY_TOKENS = 400;
const GROUPS = 200;
const GROUPS_PER_PERSON = 20;
const TEXT = Buffer.alloc(128).toString('base64');
const BATCH = Array.from({ length: 100 }, () => ({ plaintext: TEXT }));

export const WORKLOADS: readonly Workload[] = [
  { name: 'read_one_token', setUp: read, isCold: true },
  { name: 'read_approle_token', setUp: readAsAppRole, ...LOGGED_IN },
  {
    name: 'read_2000_policies',
    setUp: async (stage) => anyOf(readsWith(await stage.teamTokens())),
    ...LOGGED_IN,
  },
  { name: 'read_templated', setUp: readAsPeople, ...LOGGED_IN },
  { name: 'read_20_groups', setUp: readThroughGroups, ...LOGGED_IN },
  { name: 'read_new_connection', setUp: reconnecting(read) },
  { name: 'read_at_standby', setUp: atStandby(read) },
  { name: 'write_at_standby', setUp: atStandby(write) },
  { name: 'list_3000', setUp: list },
  { name: 'token_lookup', setUp: ownToken('lookup-self', '') },
  { name: 'token_renew', setUp: ownToken('renew-self', '{}') },
  {
    name: 'approle_login',
    setUp: async (stage) => anyOf([await stage.appRole('approle', teamName(0))]),
    isCold: true,
  },
  { name: 'login_revoke', setUp: loginAndRevoke },
  { name: 'jwt_login', setUp: jwtLogin },
  { name: 'kubernetes_login', setUp: kubernetesLogin },
  { name: 'cert_login', setUp: reconnecting(certLogin) },
  { name: 'wrap_unwrap', setUp: wrapAndUnwrap },
  { name: 'transit_encrypt', setUp: transit('encrypt', 'aes256-gcm96', { plaintext: TEXT }) },
  { name: 'transit_batch_100', setUp: transit('encrypt', 'aes256-gcm96', { batch_input: BATCH }) },
  { name: 'transit_sign_ec', setUp: transit('sign', 'ecdsa-p256', { input: TEXT }) },
  { name: 'transit_sign_rsa', setUp: transit('sign', 'rsa-2048', { input: TEXT }) },
  { name: 'pki_issue_ec', setUp: pkiIssue },
  { name: 'pki_sign_rsa', setUp: pkiSign },
  { name: 'ssh_sign', setUp: sshSign },
  { name: 'database_creds', setUp: databaseCredentials },
];

function reconnecting(setUp: Workload['setUp']): Workload['setUp'] {
  return async (stage) => {
    const clients = await setUp(stage);
    return {
      ...clients,
      operate(connection) {
        connection.close();
        return clients.operate(connection);
      },
    };
  };
}

function atStandby(setUp: Workload['setUp']): Workload['setUp'] {
  return async (stage) => {
    const clients = await setUp(stage);
    await stage.cluster.applied();
    return { ...clients, on: await stage.cluster.standby() };
  };
}

function ownToken(operation: string, body: string): Workload['setUp'] {
  return async (stage) => {
    const tokens = (await stage.teamTokens()).slice(0, BUSY_TOKENS);
    return eachOf(tokens.map((token) => ({ path: `auth/token/${operation}`, body, token })));
  };
}

function read(stage: Stage): Promise<Clients> {
  return stage.repeating(secretPath(0));
}

async function readAsAppRole(stage: Stage): Promise<Clients> {
  await stage.token();
  const logins = await logIn(stage.client, Array(APPROLE_TOKENS).fill(await stage.appRole('reader', 'all')));
  return anyOf(readsWith(logins.map((login) => login.client_token)));
}

async function readAsPeople(stage: Stage): Promise<Clients> {
  return anyOf(readsWith((await stage.people()).map((login) => login.client_token)));
}

/** Each person has another choice of groups, which is the same on both clusters. */
async function readThroughGroups(stage: Stage): Promise<Clients> {
  const groups = Math.min(GROUPS, (await stage.teamTokens()).length);
  const people = (await stage.people()).map(({ entity_id: id }, n) => {
    const joined = new Set<number>();
    for (let draw = 0; joined.size < Math.min(groups, GROUPS_PER_PERSON); draw++)
      joined.add(hash('sha256', `${n} ${draw}`, 'buffer').readUInt32BE() % groups);
    return { id, joined };
  });
  await stage.client.many(groups, (n) =>
    stage.post('identity/group', {
      name: teamName(n),
      policies: [teamName(n)],
      member_entity_ids: people.filter(({ joined }) => joined.has(n)).map(({ id }) => id),
    }),
  );
  return readAsPeople(stage);
}

async function write(stage: Stage): Promise<Clients> {
  const token = await stage.token();
  return {
    operate: (connection) =>
      connection.send({ path: `secret/data/new/${randomUUID()}`, body: SECRET_BODY, token }),
  };
}

async function list(stage: Stage): Promise<Clients> {
  await stage.post('sys/mounts/flat', { type: 'kv' });
  await stage.client.many(stage.sizes.keys, (n) => stage.post(`flat/service-${n}`, SECRET_BODY));
  return stage.repeating('flat/?list=true');
}

async function loginAndRevoke(stage: Stage): Promise<Clients> {
  const login = await stage.appRole('jobs', teamName(0));
  return {
    async operate(connection) {
      const token = (await connection.json(login)).auth.client_token;
      await connection.send({ path: 'auth/token/revoke-self', body: '{}', token });
    },
  };
}

async function wrapAndUnwrap(stage: Stage): Promise<Clients> {
  const call = { path: secretPath(0), token: await stage.token() };
  return {
    async operate(connection) {
      const { token } = (await connection.json(call, 'X-Vault-Wrap-TTL: 600')).wrap_info;
      await connection.send({ path: 'sys/wrapping/unwrap', body: '{}', token });
    },
  };
}
