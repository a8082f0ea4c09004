/** The cost of a request among many entities and policies and in a large group, beside a cluster with a tenth of each. */
import assert from 'node:assert/strict';
import { randomInt, randomUUID } from 'node:crypto';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { anyOf, type Clients, eachOf, serve, shareCores } from '../rig/clients.ts';
import { dataSet } from '../rig/data-set.ts';
import type { Call } from '../rig/load.ts';
import {
  ENTITIES_PER_POLICY,
  entityIdOf,
  IdentityProvider,
  logIn,
  PEOPLE_MOUNT,
  policyOf,
  readsWith,
} from '../rig/people.ts';
import { RaftCluster } from '../rig/raft.ts';
import { alternate, secondsOf } from '../rig/turns.ts';

const ENTITIES_PER_MEMBER = 5;
const GROUP = 'staff';
const WARM_TURNS = 5;
/** Each thread caches a caller's rights at about its second request there, and callers are picked at random. */
const WARM_REQUESTS_PER_CALLER = 14;
const COST_RATIO_MAX = 1.3;

type Side = Awaited<ReturnType<typeof sideOf>>;

/** `few` is the same on both sides. The logins of the last case would give the larger side a longer warm-up, so it stays last. */
const CASES: readonly {
  readonly name: string;
  readonly hasManyCallers?: true;
  setUp(side: Side, few: number): Promise<Clients>;
}[] = [
  { name: 'KV read, as many clients', setUp: (side, few) => readers(side, few) },
  { name: 'JWT login', setUp: async (side, few) => eachOf(loginsOf(side, few)) },
  { name: 'entity update', setUp: async (side) => updates(side) },
  {
    name: 'KV read, a client for each policy',
    hasManyCallers: true,
    setUp: (side) => readers(side, policiesOf(side.entities)),
  },
];

const tenthOf = (entities: number): number => Math.ceil(entities / 10);
const policiesOf = (entities: number): number => Math.ceil(entities / ENTITIES_PER_POLICY);

export const identities = measurement({
  about:
    'requests on three Raft nodes with many entities and policies and a large group, beside a tenth of each',
  sizes: { entities: 100_000, connections: 16, seconds: 1, rounds: 4 },
  async prepare(run, { entities }) {
    needBundledEtcd();
    for (const count of [tenthOf(entities), entities]) await dataSet(run, count, 'entities');
  },
  async measure(run, { entities, connections, seconds, rounds }) {
    const cases = chosen(run, CASES);
    shareCores(run);
    const [large, small] = await Promise.all([sideOf(run, entities), sideOf(run, tenthOf(entities))]);
    const onBoth = <Taken extends Readonly<Record<string, number>>>(turn: (side: Side) => Promise<Taken>) =>
      alternate<Taken>(run, 1, () => turn(large), { name: 'a tenth', turn: () => turn(small) });
    (await onBoth(writeGroup))('seconds', 'write of the group', 's');
    for (const { name, setUp, hasManyCallers } of cases) {
      const warmRequests = hasManyCallers ? WARM_REQUESTS_PER_CALLER * policiesOf(entities) : 1;
      const warmed = async (side: Side) => {
        const clients = await setUp(side, policiesOf(small.entities));
        const turn = (turns = 1) => serve(side.cluster, clients, { connections, seconds: turns * seconds });
        for (let sent = 0; !run.tiny && sent < warmRequests;) sent += (await turn(WARM_TURNS)).count;
        return turn;
      };
      run.say(`${name}: warming up`);
      const tell = await alternate(run, rounds, await warmed(large), {
        name: 'a tenth',
        turn: await warmed(small),
      });
      tell('cpuUs', `${name}: CPU`, 'µs', atMost(COST_RATIO_MAX, 'ratio'));
      tell('perSecond', name, '/s');
    }
    (await onBoth(({ cluster }) => cluster.footprint()))('activeMb', 'anonymous memory, active node', 'MB');
  },
});

async function sideOf(run: Run, entities: number) {
  const cluster = await RaftCluster.withSet(run, entities, { layout: 'entities' });
  const { client, keys } = await cluster.active();
  const provider = new IdentityProvider();
  await provider.configure(client, PEOPLE_MOUNT);
  await client.call('PUT', `sys/policies/acl/${GROUP}`, { policy: policyOf(GROUP) });
  return { cluster, client, keys, provider, entities, members: Math.ceil(entities / ENTITIES_PER_MEMBER) };
}

async function writeGroup({ cluster, client, members }: Side) {
  const ids = Array.from({ length: members }, (_, n) => entityIdOf(n));
  const group = { name: GROUP, policies: [GROUP], member_entity_ids: ids };
  const seconds = await secondsOf(() => client.call('POST', 'identity/group', group));
  await cluster.applied();
  return { seconds };
}

/** Members of the group, each with another policy. */
function loginsOf({ provider }: Side, count: number): readonly Call[] {
  return Array.from({ length: count }, (_, n) => provider.login(PEOPLE_MOUNT, n));
}

async function readers(side: Side, count: number): Promise<Clients> {
  const tokens = (await logIn(side.client, loginsOf(side, count))).map((login) => login.client_token);
  const { data } = await side.client.json('POST', 'auth/token/lookup', { token: tokens.at(-1) });
  assert(data.identity_policies?.includes(GROUP), 'a client lacks the policy of the group');
  return anyOf(readsWith(tokens));
}

function updates({ members, keys: { token } }: Side): Clients {
  return {
    operate: (connection) =>
      connection.send({
        path: `identity/entity/id/${entityIdOf(randomInt(members))}`,
        body: JSON.stringify({ metadata: { badge: randomUUID() } }),
        token,
      }),
  };
}
