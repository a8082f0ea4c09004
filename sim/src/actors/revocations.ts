/** Stories in which a cluster goes back to a time before some credentials were revoked. R60 and R13 judge them. */
import type { Json } from '@holdfast/core/model/logical/request';
import { succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { Revocation, World } from '../world/world.ts';
import { backUp, restoreInPlace } from './backup.ts';
import { inSync, promote, until } from './operator.ts';
import { cut, mustSend, rejoin, two } from './story.ts';
import { perform } from './tenant/book.ts';

const TOKENS = 3;
const SYNC_MS_MAX = 30_000;

const USERS = 'auth/people/users';
const ROLE = 'auth/apps/role/app';
const GROUP = 'identity/group/name/team';
const POLICY = 'sys/policies/acl/team';

type Token = { readonly client_token: string; readonly accessor: string; readonly entity_id: string };

/** A credential, with the request that ends it, and a key that this request writes. */
type Credential = Pick<Revocation, 'what' | 'worksOn'> & {
  readonly ending: { readonly path: string; readonly body: Json; readonly writes: RegExp };
};

export async function loseRevocations(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const [tokens, others] = [await createTokens(a), await createCredentials(a)];
  await world.scheduler.sleep(random.between(500, 1500));
  cut(world, a, b, false);
  for (const token of tokens) await call(world, a, 'revoke', token);
  await endCredentials(world, a, others);
  if (random.chance(0.5)) a.crash(true);
  await promote(world, b);
  await world.scheduler.sleep(random.between(200, 1500));
  cut(world, a, b, true);
  await rejoin(world, b, a);
  await world.scheduler.sleep(random.between(0, 1000));
  await restart(random.pick([a, b]), random);
  await world.scheduler.sleep(random.between(500, 3000));
}

export async function restoreBeforeRevocations(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const [tokens, others] = [await createTokens(a), await createCredentials(a)];
  await world.scheduler.sleep(random.between(500, 1500));
  const backup = await backUp(world, a);
  if (backup === undefined) return world.violate('sim', 'there is no snapshot to restore');
  for (const token of tokens) await call(world, a, 'revoke', token);
  await endCredentials(world, a, others);
  await world.scheduler.sleep(random.between(200, 1500));
  const restore = restoreInPlace(world, a, backup);
  await (world.scenario.seed % 3 === 0
    ? Promise.race([restore, world.scheduler.sleep(random.between(0, 100))])
    : restore);
  await restart(a, random);
  for (const token of tokens) await call(world, a, 'use', token);
  for (const { what, worksOn } of others)
    if (await worksOn(a)) world.violate('R60', `${what} works again after a restore`);
  await until(world, SYNC_MS_MAX, () => inSync(world, a, b));
  a.crash(true);
  await promote(world, b);
  await world.scheduler.sleep(random.between(200, 1500));
}

/** The lost change grants more, so it waits for an operator. */
export async function losePolicy(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  await mustSend(a, 'update', POLICY, readable('sys/mounts'));
  await until(world, SYNC_MS_MAX, () => inSync(world, a, b));
  cut(world, a, b, false);
  await mustSend(a, 'update', POLICY, readable('sys/*'));
  await promote(world, b);
  if (random.chance(0.5)) await mustSend(b, 'update', POLICY, readable('sys/auth'));
  cut(world, a, b, true);
  await rejoin(world, b, a);
}

function readable(path: string): Json {
  return { policy: `path "${path}" { capabilities = ["read"] }` };
}

async function restart(machine: Machine, random: Random): Promise<void> {
  machine.crash(random.chance(0.5));
  await machine.boot();
}

async function createTokens(machine: Machine): Promise<readonly Token[]> {
  const tokens: Token[] = [];
  const body = { policies: ['default'], ttl: '1h', no_parent: true };
  while (tokens.length < TOKENS) tokens.push(await issue(machine, 'auth/token/create', body));
  return tokens;
}

async function issue(machine: Machine, path: string, body: Json): Promise<Token> {
  // The declaration of the endpoint gives the response its shape.
  return (await mustSend(machine, 'update', path, body))['auth'] as Token;
}

/** Creates a password, a secret ID and a group membership. */
export async function createCredentials(machine: Machine): Promise<readonly Credential[]> {
  const write = (path: string, body: Json) => mustSend(machine, 'update', path, body);
  const logsIn = (path: string, body: Json) => async (on: Machine) =>
    succeeded(await on.call('update', path, { body }));
  const [password, secret] = [{ password: 'first' }, { secret_id: 'first' }];
  await write('sys/auth/people', { type: 'userpass' });
  for (const user of ['ann', 'member']) await write(`${USERS}/${user}`, password);
  await write('sys/auth/apps', { type: 'approle' });
  await write(ROLE, { role_id: 'app' });
  await write(`${ROLE}/custom-secret-id`, secret);
  const { client_token: token, entity_id } = await issue(machine, 'auth/people/login/member', password);
  await write(POLICY, readable('sys/mounts'));
  await write(GROUP, { policies: ['team'], member_entity_ids: [entity_id] });
  const credentials: readonly Credential[] = [
    {
      what: 'the replaced password',
      worksOn: logsIn('auth/people/login/ann', password),
      ending: { path: `${USERS}/ann`, body: { password: 'second' }, writes: /\/user\/ann$/ },
    },
    {
      what: 'the destroyed secret ID',
      worksOn: logsIn('auth/apps/login', { role_id: 'app', ...secret }),
      ending: { path: `${ROLE}/secret-id/destroy`, body: secret, writes: /secret.id/ },
    },
    {
      what: 'the ended membership',
      worksOn: async (on) => succeeded(await on.call('read', 'sys/mounts', { token })),
      ending: { path: GROUP, body: { member_entity_ids: [] }, writes: /identity.*group/ },
    },
  ];
  for (const { what, worksOn } of credentials)
    if (!(await worksOn(machine))) throw new Error(`${what} never worked`);
  return credentials;
}

export async function endCredentials(
  world: World,
  machine: Machine,
  credentials: readonly Credential[],
): Promise<void> {
  for (const { what, worksOn, ending } of credentials) {
    const { fact } = await perform(world, machine, {
      ...ending,
      what,
      operation: 'update',
      token: machine.rootTokens[0],
    });
    if (fact === undefined) throw new Error(`${ending.path} has not ended ${what}`);
    world.revocations.push({ what, fact, worksOn });
  }
}

function call(world: World, machine: Machine, kind: 'use' | 'revoke', { client_token, accessor }: Token) {
  return world.operations.call(kind, machine, {
    subject: accessor,
    value: client_token,
    ...(kind === 'use'
      ? { operation: 'read', path: 'auth/token/lookup-self', token: client_token }
      : {
          operation: 'update',
          path: 'auth/token/revoke',
          token: machine.rootTokens[0],
          body: { token: client_token },
        }),
  });
}
