/**
 * Generates the history of a seed. Names come from small pools, so that they are reused. The seeds of one group have the same
 * shared steps, which lets them run in one cluster.
 */

import { Random } from '../world/random.ts';
import { ENGINES } from './backends.ts';
import { ADDITIONS, targetOf } from './owed.ts';
import { withRevocations } from './revocation-steps.ts';
import type { State } from './state.ts';
import {
  type Change,
  type EngineType,
  type History,
  isAuth,
  isEvent,
  type MountType,
  type Rule,
  type Step,
  split,
  type Target,
} from './steps.ts';
import { Timeline } from './timeline.ts';

export const GROUP_SIZE = 5;

/** The kinds of steps that each history generates by itself between the shared steps. */
type Gap = 'changes' | 'deletion' | 'prefix' | 'recoveries';

/**
 * In an idle group nothing changes after the cut, so that no history causes conflicts for another. A calm group also only adds
 * data before it, and its repairs must bring that data back.
 */
type Mood = 'busy' | 'idle' | 'calm';

const MOODS: readonly Mood[] = ['busy', 'busy', 'busy', 'busy', 'idle', 'idle', 'calm'];
const NAMESPACES = ['shop/', 'bank/', 'shop/eu/'];
const MOUNTS = ['one/', 'two/'];
const SPARE_MOUNT = 'spare/';
const NAMES = ['a', 'b'];
const POLICIES = ['admin', 'app'];
const ENGINE_TYPES: readonly EngineType[] = [
  'kv',
  'kv',
  'kv-v2',
  'kv-v2',
  'transit',
  'transit',
  'transit',
  'totp',
  'pki',
];
const ENDINGS: readonly (readonly Step[])[] = [
  [],
  [{ kind: 'drop' }],
  [{ kind: 'drop' }, { kind: 'restore-again' }],
];
const DRAWS_MAX = 20;

/** revocation-steps.ts adds the other changes. */
type Move =
  | Exclude<Change['kind'], 'write-group' | 'delete-group' | 'destroy-secret-id'>
  | 'swap'
  | 'there-and-back'
  | 'replace-mount'
  | 'replace-namespace'
  | 'replace-entry'
  | 'restrict-then-add'
  | 'narrow-then-write'
  | 'delete-locked'
  | 'narrow-write-delete';

const WEIGHTS: Readonly<Record<Move, number>> = {
  write: 8,
  'write-login': 5,
  'set-policies': 2,
  delete: 2,
  'write-policy': 5,
  'delete-policy': 1,
  'create-token': 1,
  'revoke-token': 1,
  enable: 2,
  disable: 1,
  move: 5,
  'create-namespace': 1,
  'delete-namespace': 1,
  lock: 1,
  unlock: 2,
  swap: 1,
  'there-and-back': 1,
  'replace-mount': 1,
  'replace-namespace': 1,
  'replace-entry': 1,
  'restrict-then-add': 4,
  'narrow-then-write': 2,
  'delete-locked': 0,
  'narrow-write-delete': 0,
};

const MOVES = Object.entries(WEIGHTS).flatMap(([move, weight]) => Array<string>(weight).fill(move)) as Move[];
const DELETIONS: readonly Move[] = [
  'delete',
  'disable',
  'disable',
  'delete-namespace',
  'narrow-write-delete',
  'delete-locked',
];
const RESTRICTIONS: readonly Move[] = [
  'write-policy',
  'write-policy',
  'delete-policy',
  'revoke-token',
  'set-policies',
  'delete',
  'disable',
];

export function groupOf(seed: number): number {
  return Math.floor(seed / GROUP_SIZE);
}

/** Without `addsRevocations`, a history has only the changes of this file. */
export function historyOf(seed: number, addsRevocations = true): History {
  const ofGroup = new Random(groupOf(seed), 'outline');
  const mood = ofGroup.pick(MOODS);
  const author = new Author(new Random(seed, 'history'), mood);
  author.populate();
  for (const part of outlineOf(ofGroup, mood)) author.write(part);
  const random = new Random(seed, 'revocations');
  const steps = [
    ...(addsRevocations && mood !== 'calm' && random.chance(0.5)
      ? withRevocations(author.steps, random, mood === 'idle')
      : author.steps),
    ...(author.steps.some(({ kind }) => kind === 'diverge') ? ofGroup.pick(ENDINGS) : []),
  ];
  if (seed % GROUP_SIZE === 0) return { seed, home: '', steps: steps.map(confined) };
  return { seed, home: `home-${seed}/`, steps };
}

/** In the root namespace, a rule on everything would also reach the homes of the other histories. */
function confined(step: Step): Step {
  if (step.kind !== 'write-policy' || step.namespace !== '') return step;
  const all = [...MOUNTS, SPARE_MOUNT, ...NAMESPACES.filter((path) => split(path)[0] === ''), 'sys/'];
  const rules = step.rules.flatMap((rule) =>
    rule.prefix === '' ? all.map((prefix) => ({ ...rule, prefix })) : rule,
  );
  return { ...step, rules };
}

function outlineOf(random: Random, mood: Mood): readonly (Step | Gap)[] {
  const maybe = <T>(chance: number, ...parts: T[]) => (random.chance(chance) ? parts : []);
  const rotation = () => maybe<Step>(0.2, { kind: 'rotate-barrier' });
  const snapshot = (id: number): Step => ({ kind: 'snapshot', id });
  const by = random.pick(['fail-over', 'fail-over', 'restore', undefined, undefined] as const);
  const recoveries = random.shuffled([1, 2]).flatMap((id) => [{ kind: 'load', id }, 'recoveries'] as const);
  if (by === undefined)
    return [snapshot(1), 'changes', ...rotation(), snapshot(2), 'changes', 'deletion', ...recoveries];
  const some: Step = { kind: 'put-back-paths', salt: 0 };
  const conflicts: Step = { kind: 'put-back-conflicts' };
  const all: Step = { kind: 'put-back-all' };
  const drawn = random.pick<readonly (Step | Gap)[]>([
    [all],
    [all],
    [all, conflicts, all],
    [conflicts, all],
    [some, conflicts, all],
    [all, ...maybe(0.5, some)],
    [...maybe(0.5, all), { kind: 'put-back-paths', salt: random.below(1000) }],
    [...maybe(0.5, some), 'prefix'],
  ]);
  const repairs = mood === 'calm' ? [all] : drawn;
  const recovers = random.chance(0.25) && mood !== 'calm';
  const isRecoveryFirst = random.chance(0.5);
  const ifRecovers = (...parts: (Step | Gap)[]) => (recovers ? parts : []);
  return [
    ...ifRecovers(snapshot(1), 'changes'),
    { kind: 'diverge', by },
    ...rotation(),
    'changes',
    ...ifRecovers(snapshot(2)),
    'changes',
    { kind: by },
    ...rotation(),
    'changes',
    ...ifRecovers('deletion'),
    ...(by === 'fail-over' ? [{ kind: 'rejoin' } as const] : []),
    ...(isRecoveryFirst
      ? [...ifRecovers(...recoveries), ...repairs]
      : [...repairs, ...ifRecovers(...recoveries)]),
  ];
}

class Author {
  readonly steps: Step[] = [];
  readonly #timeline = new Timeline();
  readonly #random: Random;
  readonly #types: readonly MountType[];
  readonly #namespaces: readonly string[];
  readonly #isCalm: boolean;
  readonly #isIdle: boolean;
  #ids = 0;

  constructor(random: Random, mood: Mood) {
    this.#random = random;
    const auth = random.pick([[], [], ['userpass'], ['userpass'], ['approle']] as const);
    this.#types = [random.pick(ENGINE_TYPES), ...auth];
    this.#namespaces = random.pick([
      [],
      ['shop/'],
      ['shop/'],
      ['shop/', 'bank/'],
      ['shop/', 'bank/'],
      ['shop/', 'shop/eu/'],
    ]);
    this.#isCalm = mood === 'calm';
    this.#isIdle = mood !== 'busy';
  }

  /** Tenants with their administrators, an application of the home namespace, and a mount of each type with an entry. */
  populate(): void {
    for (const namespace of this.#namespaces) this.#addTenant(namespace);
    for (const type of this.#types)
      this.#addMount(
        this.#mountPath(type, this.#random.pick(['', ...this.#namespaces, ...this.#namespaces])),
        type,
      );
    if (this.#namespaces.length === 2 && this.#random.chance(0.5)) return;
    this.#add({ kind: 'write-policy', namespace: '', name: 'app', rules: this.#rules('') });
    this.#add({
      kind: 'create-token',
      id: ++this.#ids,
      namespace: '',
      policies: this.#random.pick([['app'], POLICIES]),
    });
  }

  write(part: Step | Gap): void {
    const random = this.#random;
    const timeline = this.#timeline;
    if (typeof part !== 'string') {
      this.steps.push(part);
      if (isEvent(part)) timeline.pass(part);
    } else if (part === 'changes') {
      const calm =
        timeline.snapshots.size > 0 && timeline.lost.length === 0 ? (['write'] as const) : ADDITIONS;
      const count = timeline.cut === undefined ? 1 + random.below(3) : this.#isIdle ? 0 : random.below(4);
      for (let made = 0; made < count; made++) this.#draw(this.#isCalm ? calm : MOVES);
    } else if (part === 'deletion') {
      this.#draw(DELETIONS);
      if (!this.#isCalm && random.chance(0.4)) this.#draw(MOVES);
    } else if (part === 'prefix') {
      const mounts = [...timeline.lostEnd.mounts.keys()];
      this.steps.push({
        kind: 'put-back-prefix',
        prefix: random.pick([...mounts, ...this.#namespaces, 'sys/']),
      });
    } else {
      const count = this.#isCalm
        ? Number(!this.steps.some(({ kind }) => kind === 'recover'))
        : random.pick([0, 1, 1, 2]);
      for (let made = 0; made < count; made++) this.#addRecovery();
    }
  }

  /** Adds a recovery, usually of a deleted item, under its last path or its path in the snapshot. */
  #addRecovery(): void {
    const random = this.#random;
    const timeline = this.#timeline;
    const snapshot = this.steps.findLast((step) => step.kind === 'load')?.id ?? 0;
    const { state } = timeline.snapshots.get(snapshot) ?? timeline;
    const deleted = timeline.moments.flatMap(({ change }) => targetOf(change, timeline) ?? []);
    const existing = [...state.mounts].flatMap(([mount, { type, entries }]): Target[] => [
      { kind: 'mount', mount },
      { kind: 'mount', mount },
      ...[...entries.keys()].map((name) => ({ kind: 'item', type, mount, name }) as const),
    ]);
    for (const namespace of this.#namespaces) existing.push({ kind: 'namespace', namespace });
    existing.push({
      kind: 'policy',
      namespace: random.pick([...state.namespaces.keys()]),
      name: random.pick(POLICIES),
    });
    const target = random.pick(
      deleted.length > 0 && (this.#isCalm || random.chance(0.5)) ? deleted : existing,
    );
    const overwrites = this.steps.length % 4 > 0;
    this.steps.push({ kind: 'recover', snapshot, target: this.#followed(target, state), overwrites });
  }

  /** If an item's mount has moved, the item is requested at the mount's current path. */
  #followed(target: Target, then: State): Target {
    const { mounts } = this.#timeline.state;
    if (target.kind !== 'item' || mounts.has(target.mount)) return target;
    const [mount = target.mount] =
      [...mounts].find(([, { id }]) => id === then.mounts.get(target.mount)?.id) ?? [];
    return { ...target, mount };
  }

  #draw(moves: readonly Move[]): void {
    const count = this.steps.length;
    for (let draws = 0; draws < DRAWS_MAX && this.steps.length === count; draws++)
      this.#try(this.#random.pick(moves));
  }

  #try(kind: Move): unknown {
    const random = this.#random;
    const { state } = this.#timeline;
    const namespace = random.pick([...state.namespaces.keys()]);
    const anyType = random.pick(this.#types);
    switch (kind) {
      case 'create-namespace':
        return this.#addTenant(random.pick(NAMESPACES));
      case 'delete-namespace':
      case 'lock':
      case 'unlock':
        return this.#add({ kind, namespace });
      case 'delete-locked':
        return this.#add({ kind: 'lock', namespace }) && this.#add({ kind: 'delete-namespace', namespace });
      case 'narrow-then-write':
        return this.#narrowThenWrite() !== undefined;
      case 'narrow-write-delete': {
        const tenant = this.#narrowThenWrite();
        return tenant !== undefined && this.#add({ kind: 'delete-namespace', namespace: tenant });
      }
      case 'restrict-then-add':
        this.#draw(RESTRICTIONS);
        return this.#draw(['write', 'write', 'write', 'write-login', 'write-policy']);
      case 'replace-namespace':
        return this.#add({ kind: 'delete-namespace', namespace }) && this.#addTenant(namespace);
      case 'enable':
        return this.#addMount(this.#mountPath(anyType, namespace), anyType);
      case 'write-policy':
        return this.#add({ kind, namespace, name: this.#policyIn(namespace), rules: this.#rules(namespace) });
      case 'delete-policy':
        return this.#add({ kind, namespace, name: random.pick(POLICIES) });
      case 'create-token':
        return this.#add({ kind, id: ++this.#ids, namespace, policies: this.#policies() });
      case 'revoke-token':
        return this.#add({ kind, id: random.pick([0, ...state.tokens.keys()]) });
    }
    if (state.mounts.size === 0) return undefined;
    const [mount, { type, entries }] = random.pick([...state.mounts]);
    const name = random.pick([...NAMES, ...entries.keys()]);
    const to = this.#mountPath(type, namespace);
    const move = (from: string, path: string) => this.#add({ kind: 'move', mount: from, to: path });
    switch (kind) {
      case 'write':
      case 'write-login':
        return isAuth(type) === (kind === 'write-login') && this.#addEntry(mount, type, name);
      case 'set-policies':
        return this.#add({ kind, mount, name, policies: this.#policies() });
      case 'delete':
        return this.#add({ kind, mount, name });
      case 'replace-entry':
        return this.#add({ kind: 'delete', mount, name }) && this.#addEntry(mount, type, name);
      case 'disable':
        return this.#add({ kind, mount });
      case 'replace-mount':
        return (
          (random.chance(0.5) ? move(mount, to) : this.#add({ kind: 'disable', mount })) &&
          this.#addMount(mount, type)
        );
      case 'move':
        return move(mount, to) && random.chance(0.5) && this.#addEntry(to, type, name);
      case 'there-and-back':
        return move(mount, to) && this.#addEntry(to, type, name) && move(to, mount);
      case 'swap': {
        const spare = split(mount)[0] + (isAuth(type) ? 'auth/' : '') + SPARE_MOUNT;
        return (
          to !== mount &&
          (state.mounts.has(to) || this.#addMount(to, type)) &&
          move(mount, spare) &&
          move(to, mount) &&
          move(spare, to)
        );
      }
    }
  }

  #add(change: Change): boolean {
    const isPossible = this.#timeline.change(change);
    if (isPossible) this.steps.push(change);
    return isPossible;
  }

  /** Takes a secrets engine away from the main policy of its namespace, writes to it, and returns that namespace. */
  #narrowThenWrite(): string | undefined {
    const [mount, engine] = [...this.#timeline.state.mounts].find(([, { type }]) => !isAuth(type)) ?? [];
    if (mount === undefined || engine === undefined) return undefined;
    const [namespace] = split(mount);
    const rules = [{ prefix: SPARE_MOUNT, isDeny: false }];
    this.#add({ kind: 'write-policy', namespace, name: namespace === '' ? 'app' : 'admin', rules });
    this.#addEntry(mount, engine.type, this.#random.pick(NAMES));
    return namespace;
  }

  #addTenant(namespace: string): boolean {
    return (
      this.#add({ kind: 'create-namespace', id: ++this.#ids, namespace }) &&
      this.#add({ kind: 'write-policy', namespace, name: 'admin', rules: [{ prefix: '', isDeny: false }] }) &&
      this.#add({
        kind: 'create-token',
        id: ++this.#ids,
        namespace,
        policies: this.#random.pick([['admin'], POLICIES]),
      })
    );
  }

  #addMount(mount: string, type: MountType): boolean {
    return (
      this.#add({ kind: 'enable', id: ++this.#ids, mount, type }) &&
      this.#addEntry(mount, type, this.#random.pick(NAMES))
    );
  }

  #addEntry(mount: string, type: MountType, name: string): boolean {
    const entry = { id: ++this.#ids, mount, name };
    return this.#add(
      isAuth(type)
        ? { kind: 'write-login', ...entry, policies: this.#policies() }
        : { kind: 'write', ...entry },
    );
  }

  #mountPath(type: MountType, namespace: string): string {
    return namespace + (isAuth(type) ? 'auth/' : '') + this.#random.pick(MOUNTS);
  }

  #policies(): readonly string[] {
    return [...this.#random.pick([['admin'], ['app'], POLICIES])];
  }

  #policyIn(namespace: string): string {
    return this.#random.pick([...POLICIES, namespace === '' ? 'app' : 'admin']);
  }

  /** Generates rules on everything, on a child namespace, on mounts that may not exist, or on one entry. */
  #rules(namespace: string): readonly Rule[] {
    const random = this.#random;
    const { mounts, namespaces } = this.#timeline.state;
    const prefixes = [...namespaces.keys(), ...MOUNTS.map((mount) => namespace + mount)];
    for (const [mount, { type }] of mounts)
      if (!isAuth(type)) prefixes.push(mount, mount, mount + ENGINES[type].usePath(random.pick(NAMES)));
    const below = prefixes.filter((prefix) => prefix.startsWith(namespace));
    const rule = (denyChance: number) => ({
      prefix: random.pick(below).slice(namespace.length),
      isDeny: random.chance(denyChance),
    });
    return random.chance(0.6) ? [rule(0.15)] : [rule(0), rule(0.5)];
  }
}
