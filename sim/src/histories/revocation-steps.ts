/**
 * Adds a group to a history, and changes that take access away. They have their own random stream, so that the other steps of a
 * seed do not depend on them.
 */

import type { Random } from '../world/random.ts';
import { policyKey, type State } from './state.ts';
import { type Change, isEvent, isRepair, type Rule, type Step } from './steps.ts';
import { Timeline } from './timeline.ts';

/** Above the IDs of all other steps. */
const FIRST_ID = 1000;
const POLICY = 'team';
const PREFIXES = ['one/', 'two/', 'sys/'];

const MOVES = [
  'remove-member',
  'remove-member',
  'swap-members',
  'set-group-policies',
  'delete-group',
  'drop-rule',
  'deny',
  'swap-rule',
  'revoke-token',
  'end-credential',
  'end-credential',
  'end-credential',
] as const;

/** With `isIdle`, nothing is added after the cut. */
export function withRevocations(steps: readonly Step[], random: Random, isIdle: boolean): readonly Step[] {
  const timeline = new Timeline();
  const all: Step[] = [];
  let ids = FIRST_ID;
  const add = (change: Change | undefined) => change && timeline.change(change) && all.push(change);
  const first = steps.findIndex(isEvent);
  const last = steps.findIndex((step) => isRepair(step) || step.kind === 'load' || step.kind === 'rejoin');
  let team: Team | undefined;
  for (const [at, step] of steps.entries()) {
    if (at === first) {
      team = { namespace: namespaceOfEngine(timeline.state), members: [++ids, ++ids] };
      for (const change of foundation(team)) add(change);
    }
    const isCut = step.kind === 'fail-over' || step.kind === 'restore';
    const isOpen = at > first && at <= last && !(isIdle && timeline.cut !== undefined);
    for (let left = isCut ? 1 + random.below(2) : Number(isOpen && random.chance(0.25)); left > 0; left--)
      add(team && drawn(team, timeline.state, random, ++ids));
    if (isEvent(step)) timeline.pass(step);
    else if (!isRepair(step)) timeline.change(step);
    all.push(step);
  }
  return all;
}

type Team = { readonly namespace: string; readonly members: readonly number[] };

function namespaceOfEngine({ namespaces, mounts }: State): string {
  const [mount = ''] = mounts.keys();
  return [...namespaces.keys()].findLast((path) => mount.startsWith(path)) ?? '';
}

function foundation({ namespace, members }: Team): readonly Change[] {
  return [
    { kind: 'write-policy', namespace, name: POLICY, rules: PREFIXES.map(allowing) },
    ...members.map(
      (id) => ({ kind: 'create-token', id, namespace, policies: ['none'], hasEntity: true }) as const,
    ),
    { kind: 'write-group', namespace, members, policies: [POLICY] },
  ];
}

function drawn({ namespace, members }: Team, state: State, random: Random, id: number): Change | undefined {
  const group = state.groups.get(namespace) ?? { members, policies: [POLICY] };
  const rules = state.policies.get(policyKey(state.namespaces.get(namespace)?.id ?? -1, POLICY)) ?? [];
  const [member, prefix] = [random.pick(members), random.pick(PREFIXES)];
  const others = rules.filter((rule) => rule.prefix !== prefix);
  const withGroup = (changed: Partial<typeof group>): Change => ({
    ...group,
    ...changed,
    kind: 'write-group',
    namespace,
  });
  const withRules = (changed: readonly Rule[]): Change | undefined =>
    changed.length > 0 ? { kind: 'write-policy', namespace, name: POLICY, rules: changed } : undefined;
  switch (random.pick(MOVES)) {
    case 'remove-member':
      return withGroup({ members: group.members.filter((one) => one !== member) });
    case 'swap-members':
      return withGroup({ members: members.filter((one) => !group.members.includes(one) || one === member) });
    case 'set-group-policies':
      return withGroup({ policies: random.pick([[], ['app'], [POLICY, 'app'], [POLICY]]) });
    case 'delete-group':
      return { kind: 'delete-group', namespace };
    case 'drop-rule':
      return withRules(others);
    case 'deny':
      return withRules([...others, { prefix, isDeny: true }]);
    case 'swap-rule':
      return withRules([...others, allowing('spare/')]);
    case 'revoke-token':
      return { kind: 'revoke-token', id: random.pick([0, ...state.tokens.keys()]) };
    case 'end-credential':
      return endOfCredential(state, random, id);
  }
}

/** Changes a password and nothing else, or destroys a secret ID. */
function endOfCredential({ mounts }: State, random: Random, id: number): Change | undefined {
  const changes = [...mounts].flatMap(([mount, { type, entries }]) =>
    [...entries].flatMap(([name, { ids, holder }]): readonly Change[] => {
      if (holder === undefined) return [];
      if (type === 'userpass') return [{ kind: 'write-login', id, mount, name, policies: holder.policies }];
      return ids.map((one) => ({ kind: 'destroy-secret-id', id: one, mount, name }));
    }),
  );
  return changes.length > 0 ? random.pick(changes) : undefined;
}

function allowing(prefix: string): Rule {
  return { prefix, isDeny: false };
}
