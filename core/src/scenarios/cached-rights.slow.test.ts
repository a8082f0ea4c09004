/**
 * Random changes to policies, groups and entities. Each decision of a node or worker must be that of a barrier without any cache:
 * the one before or after a change while that is in progress, and the one after it from its acknowledgement on.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { Memory } from '../base/memory.ts';
import { Refusal } from '../base/refusal.ts';
import { seededEntropy, testEnv } from '../base/testing/env.ts';
import { callerOf } from '../model/logical/caller.ts';
import type { Json } from '../model/logical/request.ts';
import { descend } from '../model/namespaces/registry.ts';
import { lookupToken } from '../model/tokens/lookup.ts';
import { snapshotOf } from '../replication/testing/snapshot.ts';
import { type Core, tokenDeps } from '../requests/kernel/core.ts';
import { GRANT_RENEW_MS } from '../requests/workers/publisher.ts';
import { inNamespace } from '../storage/barrier/namespace-view.ts';
import { RaftNodes } from '../testing/raft-nodes.ts';
import { Regions } from '../testing/regions.ts';
import { restoreOn } from '../testing/restore.ts';
import { sitesWithWorkers } from '../testing/served.ts';
import { SeveralNodes } from '../testing/several-nodes.ts';
import { PERFORMANCE, Sites } from '../testing/sites.ts';

type Answer = { readonly status: number; readonly json: Json };
type Send = (operation: OperationName, path: string, body?: Json, token?: string) => Promise<Answer>;

type Deployment = {
  readonly primary: Send;
  /** Of the cluster that has the tokens: its active node, and the nodes that get the requests. */
  readonly issuer: Send;
  readonly core: Core;
  readonly readers: readonly Send[];
  readonly settle: <T>(work: Promise<T>) => Promise<T>;
  readonly replicated?: () => Promise<void>;
};

const NAMESPACES = ['', 'team/'];
const POLICIES = ['p0', 'p1', 'p2', 'p3', 'p4', 'p5'];
const GROUPS = ['g0', 'g1', 'g2'];
const SECRETS = ['a', 'b'];
const PATHS = [
  ...SECRETS,
  '*',
  '{{identity.entity.metadata.own}}',
  '{{identity.groups.names.g1.metadata.own}}',
];
const STEPS = 30;

class Trial {
  readonly #at: Deployment;
  readonly #entropy: ReturnType<typeof seededEntropy>;
  readonly #people: { readonly namespace: string; readonly id: string; readonly token: string }[] = [];
  readonly #groupIds = new Map<string, string>();
  readonly #memory = new Memory();

  constructor(at: Deployment, seed: string) {
    this.#at = at;
    this.#entropy = seededEntropy(seed);
  }

  async prepare(): Promise<this> {
    const { primary, issuer, settle, replicated } = this.#at;
    const write = async (path: string, body: Json = {}, send = primary) => {
      const { status, json } = await settle(send('update', path, body));
      assert.ok(status < 300, `${path}: ${json['errors']}`);
      return json;
    };
    await write('sys/namespaces/team');
    await write('sys/config/group-policy-application', { group_policy_application_mode: 'any' });
    for (const namespace of NAMESPACES) {
      await write(`${namespace}sys/mounts/data`, { type: 'kv' });
      await write(`${namespace}auth/token/roles/people`, { allowed_entity_aliases: '*', orphan: true });
      for (const name of SECRETS) await write(`${namespace}data/${name}`, { name });
      for (const name of POLICIES) await write(`${namespace}sys/policies/acl/${name}`, this.#policy());
    }
    await replicated?.();
    // Two tokens have the same entity, and two the same policies.
    for (const [namespace, entity_alias, policies] of [
      ['', 'ann', 'default'],
      ['', 'ann', 'p0'],
      ['', 'bob', 'default'],
      ['team/', 'cat', 'default'],
    ] as const) {
      const { auth } = await write(
        `${namespace}auth/token/create/people`,
        { entity_alias, policies: [policies] },
        issuer,
      );
      const { entity_id, client_token } = auth as Json;
      this.#people.push({ namespace, id: String(entity_id), token: String(client_token) });
    }
    for (const namespace of NAMESPACES)
      for (const name of GROUPS) await settle(this.#putGroup(namespace, name));
    await replicated?.();
    return this;
  }

  async run(): Promise<void> {
    const { settle, replicated } = this.#at;
    let before = await this.check('at first');
    let revocations = 0;
    for (let step = 0; step < STEPS; step++) {
      const [, during] = await settle(
        Promise.all([this.#change(), this.#ask(this.#pick(this.#at.readers), 1000)]),
      );
      await replicated?.();
      const after = await this.check(`after step ${step}`);
      for (const [n, status] of during.entries())
        assert.ok(status === before[n] || status === after[n], `${status} during step ${step}`);
      if (after.some((status, n) => status === 403 && before[n] === 200)) revocations += 1;
      before = after;
    }
    assert.ok(revocations >= STEPS / 10, `only ${revocations} changes took a right away`);
  }

  async check(when: string): Promise<readonly number[]> {
    const { readers, settle } = this.#at;
    const answers = await settle(Promise.all(readers.map((reader) => this.#ask(reader, 0))));
    const expected = await settle(this.#uncached());
    for (const answer of answers) assert.deepEqual(answer, expected, when);
    return expected;
  }

  /** Each request begins after up to `turnsMax` iterations of the microtask queue. */
  #ask(reader: Send, turnsMax: number): Promise<readonly number[]> {
    const paths = NAMESPACES.flatMap((namespace) => SECRETS.map((name) => `${namespace}data/${name}`));
    const read = async (path: string, token: string) => {
      for (let turns = this.#fraction() * turnsMax; turns > 0; turns--) await undefined;
      return (await reader('read', path, {}, token)).status;
    };
    return Promise.all(this.#people.flatMap(({ token }) => paths.map((path) => read(path, token))));
  }

  async #uncached(): Promise<readonly number[]> {
    const { core } = this.#at;
    const barrier = core.barrier.over(core.barrier.ledger);
    await barrier.unseal(core.barrier.rootKey());
    return barrier.read(async (tx) => {
      const statuses: number[] = [];
      for (const { token } of this.#people) {
        const entry = (await lookupToken(tx, tokenDeps(core), token)) ?? assert.fail('no token');
        for (const path of NAMESPACES) {
          const there = inNamespace(tx, (await descend(tx, undefined, path)).chain.at(-1));
          const caller = await callerOf(there, this.#memory, entry, '', core.env).catch((error) =>
            assert.ok(error instanceof Refusal),
          );
          for (const name of SECRETS)
            statuses.push(caller?.acl.capabilities(`data/${name}`).includes('read') ? 200 : 403);
        }
      }
      return statuses;
    });
  }

  /** Some are refused, such as a member from a child namespace outside the mode `any`. */
  #change(): Promise<unknown> {
    const { primary } = this.#at;
    const [namespace, group, person] = [this.#pick(NAMESPACES), this.#pick(GROUPS), this.#pick(this.#people)];
    const policy = `${namespace}sys/policies/acl/${this.#pick(POLICIES)}`;
    const roll = this.#fraction();
    if (roll < 0.45) return this.#putGroup(namespace, group);
    if (roll < 0.65) return primary('update', policy, this.#policy());
    if (roll < 0.7) return primary('delete', policy);
    if (roll < 0.75) {
      this.#groupIds.delete(namespace + group);
      return primary('delete', `${namespace}identity/group/name/${group}`);
    }
    if (roll < 0.82) {
      const mode = this.#pick(['any', 'within_namespace_hierarchy']);
      return primary('update', 'sys/config/group-policy-application', {
        group_policy_application_mode: mode,
      });
    }
    return primary('update', `${person.namespace}identity/entity/id/${person.id}`, {
      policies: this.#some(POLICIES, 0.2),
      metadata: { own: this.#pick(SECRETS) },
      disabled: this.#fraction() < 0.2,
    });
  }

  async #putGroup(namespace: string, name: string): Promise<void> {
    const people = this.#people.filter(
      (one) => namespace.startsWith(one.namespace) || this.#fraction() < 0.2,
    );
    const earlier = [...this.#groupIds].filter(([path]) => path < namespace + name);
    const { json } = await this.#at.primary('update', `${namespace}identity/group/name/${name}`, {
      policies: this.#some(POLICIES, 0.3),
      metadata: { own: this.#pick(SECRETS) },
      member_entity_ids: this.#some(people, 0.3).map(({ id }) => id),
      member_group_ids: this.#some(earlier, 0.3).map(([, id]) => id),
    });
    const created = (json['data'] as Json | undefined)?.['id'];
    if (typeof created === 'string') this.#groupIds.set(namespace + name, created);
  }

  #policy(): Json {
    const rule = () =>
      `path "${this.#pick(['', '', '+/'])}data/${this.#pick(PATHS)}" { policy = "${this.#pick(['read', 'read', 'read', 'deny'])}" }`;
    return { policy: `${rule()}\n${rule()}` };
  }

  #fraction(): number {
    return (this.#entropy.bytes(1)[0] ?? 0) / 256;
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#fraction() * items.length)] ?? assert.fail();
  }

  #some<T>(items: readonly T[], part: number): T[] {
    return items.filter(() => this.#fraction() < part);
  }
}

test('the workers of an active and a standby Raft node decide as without a cache, also after a restore', async () => {
  const nodes = new RaftNodes(testEnv(), { performanceStandby: true });
  nodes.workers = { count: 1 };
  const active = await nodes.startLone('n1');
  const standby = await nodes.startJoined('n2', active);
  const serving = async () => {
    await nodes.until(
      'the standby serves',
      async () => (await nodes.read(standby, 'cubbyhole/x')).by === 'n2',
    );
    await nodes.pass(GRANT_RENEW_MS);
  };
  await serving();
  await nodes.pass(5000);
  const { core } = active.vault;
  const primary: Send = (...request) => nodes.ask(active, ...request);
  const readers: Send[] = [primary, (...request) => nodes.ask(standby, ...request)];
  const trial = await new Trial(
    { primary, issuer: primary, core, readers, settle: (work) => nodes.settle(work) },
    'raft',
  ).prepare();
  const first = await trial.check('before the snapshot');
  const snapshot = await nodes.settle(snapshotOf(core));
  await trial.run();
  assert.notDeepEqual(await trial.check('before the restore'), first);
  const restore = async (revivesCredentials: boolean) => {
    await nodes.settle(restoreOn(active, snapshot, { revivesCredentials }));
    await serving();
    return trial.check('after the restore');
  };
  assert.notDeepEqual(await restore(false), first);
  assert.deepEqual(await restore(true), first);
  for (const { workers } of [active, standby]) assert.ok((workers?.served ?? 0) > STEPS);
  await nodes.close();
});

test('the nodes on a shared storage decide as without a cache', async () => {
  const nodes = new SeveralNodes({ config: { performanceStandby: true } });
  await nodes.begin(2);
  const active = nodes.active() ?? assert.fail();
  const primary: Send = (...request) => nodes.ask(active, ...request);
  const readers = nodes.nodes.map(
    (node): Send =>
      (...request) =>
        nodes.ask(node, ...request),
  );
  const { core } = active.vault;
  const trial = await new Trial(
    { primary, issuer: primary, core, readers, settle: (work) => nodes.settle(work) },
    'shared',
  ).prepare();
  await nodes.env.clock.advance(5000);
  await trial.run();
  await nodes.close();
});

test('the workers of a performance secondary decide as without a cache', async () => {
  const regions = sitesWithWorkers(new Regions());
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  await regions.env.clock.advance(GRANT_RENEW_MS);
  const issuer: Send = (...request) => b.send(...request);
  const deployment: Deployment = {
    primary: (...request) => a.send(...request),
    issuer,
    core: b.vault.core,
    readers: [issuer],
    settle: (work) => regions.settle(work),
    replicated: () => regions.inStep(a, b),
  };
  await (await new Trial(deployment, 'secondary').prepare()).run();
  assert.ok((b.workers?.served ?? 0) > STEPS);
});

test("logins and unrelated changes leave a caller's rights cached, and a DR secondary follows the others", async () => {
  const { sites, a, b } = await Sites.pair();
  const grant = (name: string, policy: string) =>
    a.write(`sys/policies/acl/${name}`, { policy: `path "x" { policy = "${policy}" }` });
  const login = (entity_alias: string) =>
    a.write('auth/token/create/people', { entity_alias, policies: ['default'] });
  const join = async (person: Awaited<ReturnType<typeof login>>, policies: string) => {
    const inner = await a.write('identity/group', { member_entity_ids: person.text('auth.entity_id') });
    await a.write('identity/group', { member_group_ids: inner.text('data.id'), policies });
  };
  await a.write('auth/token/roles/people', { allowed_entity_aliases: '*', orphan: true });
  await grant('p0', 'read');
  const ann = await login('ann');
  for (let n = 0; n < 10; n++) await join(ann, `p${n}`);
  const acls = async () => {
    await sites.inSync(a, b);
    return Promise.all(
      [a, b].map(({ vault: { core } }) =>
        core.barrier.read(async (tx) => {
          const entry = await lookupToken(tx, tokenDeps(core), ann.text('auth.client_token'));
          return (await callerOf(tx, core.memory, entry ?? assert.fail(), '', core.env)).acl;
        }),
      ),
    );
  };
  const before = await acls();
  await login('ann');
  await join(await login('bob'), 'p0');
  await grant('other', 'deny');
  await a.write('kv/data/x', { data: {} });
  assert.ok((await acls()).every((acl, n) => acl === before[n] && acl.capabilities('x').includes('read')));
  await grant('p9', 'deny');
  assert.deepEqual(
    (await acls()).map((acl) => acl.capabilities('x')),
    [['deny'], ['deny']],
  );
});
