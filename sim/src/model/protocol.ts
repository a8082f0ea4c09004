/**
 * A model of automatic failover (core/src/replication/dr/DESIGN.md): the primary A, the secondary B, and one compare-and-swap record.
 *
 * A lease lasts one tick. Versions never repeat, so a remembered one is only current or stale, and positions count from the last
 * confirmed write. That makes the states finite for runs of any length. Any step may be delayed for ever, which covers partitions,
 * pauses and a dead party. All steps together are too many states, so each `Aspect` explores some of them.
 */

/**
 *   races      writes, arming and disarming, while every message may be late or lost
 *   requests   also token renewals and synchronous writes, while messages arrive at once or never
 *   probation  the leases, while the witness may be restored
 *   unfitness  the leases, while A may be unable to serve
 */
export const ASPECTS = ['races', 'requests', 'probation', 'unfitness'] as const;
export type Aspect = (typeof ASPECTS)[number];

const TWO_WRITERS = 'two writers';
const LOSS = 'a loss beyond the bound';
const LOST_RENEWAL = 'a lost token renewal';
const NEEDLESS = 'a needless disarming';
const IN_VAIN = 'A holds B back, and cannot serve';

/** Each rule, with the aspect in which its absence shows, and how. */
export const RULES = {
  'the loss gate': ['races', LOSS],
  'arming requires the head': ['races', LOSS],
  'the gate closes before the arming': ['races', LOSS],
  'no grant during a claim': ['races', LOSS],
  'a timeout frees nothing': ['races', LOSS],
  'both positions count': ['races', LOSS],
  'B stores the position': ['races', LOSS],
  'only acknowledged writes count': ['requests', NEEDLESS],
  'a token renewal passes the gate': ['requests', NEEDLESS],
  'a token renewal waits for an unassumable one': ['requests', LOSS],
  'the promotion assumes renewals': ['requests', LOST_RENEWAL],
  'a synchronous write waits for B first': ['requests', NEEDLESS],
  'a renewal on probation gives no lease': ['probation', TWO_WRITERS],
  'a renewal on probation is marked': ['probation', IN_VAIN],
  'B abandons a claim after a gap in its reads': ['probation', TWO_WRITERS],
  'no renewal over a claim': ['unfitness', TWO_WRITERS],
  'B waits out the lease': ['unfitness', TWO_WRITERS],
  'the renewal of an unfit primary is marked': ['unfitness', IN_VAIN],
} as const satisfies Record<string, readonly [Aspect, string]>;
export type Rule = keyof typeof RULES;

/** In place of a required position: leave it as it is; no position is enough. */
const KEEP = -1;
const OPEN = 9;

/**
 * An unconfirmed WAL entry:
 *   w  an acknowledged write within `max_loss`      x  an acknowledgement that no failover may lose
 *   r  an acknowledged, assumable token renewal     u  an unassumable one, not yet acknowledged
 *   s  a synchronous write, not yet acknowledged
 */
type Entry = 'w' | 'x' | 'r' | 'u' | 's';

/** How long a primary has renewed without a gap: not at all, in this tick, since the last tick, and again in this one. */
type Run = 'none' | 'begun' | 'ripe' | 'kept';
type Version = 'none' | 'current' | 'stale' | 'won';
/** `isTimely` holds until a tick has passed since the request. B treats an unmarked renewal as a sign of life. */
type Swap = {
  readonly version: Version;
  readonly position: number;
  readonly isTimely: boolean;
  readonly isMarked: boolean;
};
type Heartbeat = { readonly position: number; readonly lease: boolean };

export const START = {
  // The witness record.
  isClaimed: false,
  atWitness: 0,
  // The storage of B.
  atB: 0,
  held: 0,
  isPromoted: false,
  // The memory of B.
  mustWait: true,
  claim: 'none' as Version,
  leaseOfB: false,
  runOfB: 'none' as Run,
  // The state of A.
  lease: false,
  run: 'none' as Run,
  isUnfit: false,
  isFreeByWitness: false,
  isFreeByB: false,
  isAwaited: false,
  log: '',
  // In flight. `late` is the position of a renewal that A has given up, and that may still land.
  renewal: undefined as Swap | undefined,
  late: undefined as number | undefined,
  ping: undefined as Heartbeat | undefined,
  pong: undefined as Heartbeat | undefined,
  // Only the checker knows these. A request or an operator has needed a disarming; a renewal has held B back, and not let A serve.
  isExcused: false,
  isInVain: false,
};
export type State = Readonly<typeof START>;

/** `parties` must work for this step. A fault has the party `x`. */
export type Step = readonly [name: string, parties: string, change: Partial<State>];

export type Variant = { readonly aspect: Aspect; readonly without?: Rule };

const LOG_MAX = 2;

const DELIVERIES: readonly string[] = ['grant', 'granted', 'the renewal lands', 'renewed'];

export function stepsFrom(s: State, variant: Variant): readonly Step[] {
  const steps = [...singleSteps(s, variant)];
  return variant.aspect === 'requests' ? steps.map((step) => delivered(s, step, variant)) : steps;
}

/** The step together with the delivery of what it has sent. */
function delivered(s: State, [name, parties, change]: Step, variant: Variant): Step {
  if (!(change.renewal || change.ping || change.pong)) return [name, parties, change];
  const next = [...singleSteps({ ...s, ...change }, variant)].find(([each]) => DELIVERIES.includes(each));
  return next === undefined
    ? [name, parties, { ...change, ping: undefined }]
    : delivered(s, [name, parties + next[1], { ...change, ...next[2] }], variant);
}

function* singleSteps(s: State, variant: Variant): Generator<Step> {
  yield ['tick', '', tick(s)];
  if (hasWrites(variant) && s.lease && s.log.length < LOG_MAX) yield* requests(s, variant);
  yield* replication(s);
  yield* ofPrimary(s, variant);
  yield* s.isPromoted ? ofNewPrimary(s, variant) : ofSecondary(s, variant);
  if (variant.aspect === 'unfitness')
    yield ['the fitness of A changes', 'x', { ...givenUp(s), isUnfit: !s.isUnfit }];
  if (variant.aspect === 'probation') {
    const hasGap = variant.without !== 'B abandons a claim after a gap in its reads' || s.isPromoted;
    const ticked = { ...s, ...tick(s) };
    const claim = hasGap ? 'none' : s.claim;
    yield [
      'the witness is restored',
      'x',
      { ...ticked, ...written(ticked), isClaimed: false, claim, run: 'none' },
    ];
  }
}

export function violationIn(s: State, { aspect, without }: Variant): string | undefined {
  const lost = s.isPromoted ? s.log.slice(s.held) : '';
  if (s.lease && (aspect === 'probation' ? s.leaseOfB : s.isPromoted)) return TWO_WRITERS;
  // A primary that a restored witness has misled writes on its own branch, which becomes a stranded set.
  if (aspect !== 'probation' && lost.includes('x')) return LOSS;
  if (without === 'the promotion assumes renewals' && lost.includes('r')) return LOST_RENEWAL;
  return s.isInVain ? IN_VAIN : undefined;
}

const hasWrites = ({ aspect }: Variant) => aspect === 'races' || aspect === 'requests';
const isEligible = (s: State) => s.held >= Math.max(s.atWitness, s.atB);

/** From every state in which it `applies`, the working parties can reach the `goal`. */
export const GOALS: readonly {
  readonly failure: string;
  readonly working: string;
  applies(s: State, variant: Variant): boolean;
  goal(s: State, variant: Variant): boolean;
}[] = [
  {
    failure: 'A cannot go on without the witness',
    working: 'AB',
    applies: (s) => !s.isPromoted && !s.isUnfit,
    goal: (s, variant) => s.lease && (s.isFreeByB || !hasWrites(variant)),
  },
  {
    failure: 'A cannot go on without B',
    working: 'AW',
    applies: (s) => !s.isClaimed,
    goal: (s, variant) => s.lease && (s.isFreeByWitness || !hasWrites(variant)),
  },
  { failure: 'B cannot take over', working: 'BW', applies: isEligible, goal: (s) => s.isPromoted },
  {
    failure: NEEDLESS,
    working: 'BW',
    applies: (s, { aspect }) => aspect === 'requests' && !s.isExcused,
    goal: (s) => s.isPromoted,
  },
  {
    failure: 'the pair cannot arm again',
    working: 'ABW',
    applies: (s) => !s.isPromoted && !s.isUnfit,
    goal: isEligible,
  },
];

function tick(s: State): Partial<State> {
  const aged = (run: Run): Run => (run === 'begun' || run === 'kept' ? 'ripe' : 'none');
  return {
    lease: false,
    leaseOfB: false,
    mustWait: false,
    run: aged(s.run),
    runOfB: aged(s.runOfB),
    renewal: s.renewal && { ...s.renewal, isTimely: false },
    ping: s.ping && { ...s.ping, lease: false },
    pong: s.pong && { ...s.pong, lease: false },
  };
}

/** The steps of client requests: rules 3 and 4. */
function* requests(s: State, { aspect, without }: Variant): Generator<Step> {
  const append = (entry: Entry) => ({ log: s.log + entry });
  const isFree = s.isFreeByWitness || s.isFreeByB;
  const isAged = without === 'only acknowledged writes count' ? s.log !== '' : /[wx]/.test(s.log);
  if (!isAged) yield ['acknowledge within max_loss', 'A', append('w')];
  if (isFree || without === 'the loss gate') yield ['acknowledge beyond max_loss', 'A', append('x')];
  if (aspect !== 'requests') return;
  if (isAged) yield ['a write waits', 'A', { isAwaited: true, isExcused: s.isExcused || /[wx]/.test(s.log) }];
  yield ['a longer token renewal waits', 'A', { ...append('u'), isAwaited: true, isExcused: true }];
  if (without === 'a token renewal passes the gate')
    yield ['a token renewal waits', 'A', { isAwaited: true }];
  else if (!s.log.includes('u')) yield ['acknowledge a token renewal', 'A', append('r')];
  else if (without === 'a token renewal waits for an unassumable one')
    yield ['repeat the longer renewal', 'A', append('x')];
  const isAwaited = s.isAwaited || without === 'a synchronous write waits for B first';
  yield ['a synchronous write waits', 'A', { ...append('s'), isAwaited }];
}

function* replication(s: State): Generator<Step> {
  if (s.held < s.log.length && s.claim === 'none' && !s.isPromoted)
    yield ['replicate', 'AB', { held: s.held + 1 }];
  if (s.held === 0) return;
  const back = (position: number) => (position > 0 && position < OPEN ? position - 1 : position);
  yield [
    'confirm',
    'AB',
    {
      held: s.held - 1,
      log: s.log.slice(1),
      atWitness: back(s.atWitness),
      atB: back(s.atB),
      late: s.late && back(s.late),
      renewal: s.renewal && { ...s.renewal, position: back(s.renewal.position) },
      ping: s.ping && { ...s.ping, position: back(s.ping.position) },
    },
  ];
}

/** The steps of the primary: rules 1, 2, 5, 9 and 10. */
function* ofPrimary(s: State, variant: Variant): Generator<Step> {
  const { aspect, without } = variant;
  const mayOpen = aspect === 'races' || s.isAwaited;
  const armed = without === 'arming requires the head' ? 0 : s.log.length;
  const isOnProbation = aspect === 'probation' && (s.run === 'none' || s.run === 'begun');
  const isMarked =
    (isOnProbation && without !== 'a renewal on probation is marked') ||
    (s.isUnfit && without !== 'the renewal of an unfit primary is marked');
  if (hasWrites(variant) && !mayOpen)
    yield ['an operator disarms', 'A', { isAwaited: true, isExcused: true }];
  for (const [name, position] of Object.entries({ keep: KEEP, ...(mayOpen && { open: OPEN, arm: armed }) })) {
    const staysFree = name !== 'arm' || without === 'the gate closes before the arming';
    const [isFreeByB, isFreeByWitness] = [s.isFreeByB && staysFree, s.isFreeByWitness && staysFree];
    if (!s.ping && !s.pong && !s.isUnfit)
      yield [`ping: ${name}`, 'A', { ping: { position, lease: true }, isFreeByB }];
    const renewal = { version: 'current', position, isTimely: true, isMarked } as const;
    if (!s.renewal && (!s.isClaimed || without === 'no renewal over a claim'))
      yield [`renew: ${name}`, 'AW', { renewal, isFreeByWitness }];
  }
  const { pong, renewal } = s;
  if (pong) {
    const isFreeByB = s.isFreeByB || pong.position === OPEN;
    yield ['granted', 'AB', { pong: undefined, lease: s.lease || pong.lease, isFreeByB }];
  }
  yield ['reconnect', '', { ping: undefined, pong: undefined }];
  if (renewal) {
    const isFreeByWitness = s.isFreeByWitness || without === 'a timeout frees nothing';
    yield ['the renewal times out', 'A', { ...givenUp(s), isFreeByWitness }];
  }
  if (renewal?.version === 'current') {
    const won = { ...renewal, version: 'won', position: renewal.position === OPEN ? OPEN : KEEP } as const;
    const atWitness = put(s.atWitness, renewal.position);
    yield ['the renewal lands', 'AW', { ...written(s), renewal: won, atWitness, isClaimed: false }];
  }
  if (renewal?.version === 'won') {
    const counts = !isOnProbation || without === 'a renewal on probation gives no lease';
    const lease = s.lease || (renewal.isTimely && counts);
    const isInVain = renewal.isTimely && !renewal.isMarked && (!lease || s.isUnfit);
    const run = aspect === 'probation' && renewal.isTimely ? continued(s.run) : s.run;
    const isFreeByWitness = s.isFreeByWitness || renewal.position === OPEN;
    yield ['renewed', 'AW', { renewal: undefined, lease, isInVain, run, isFreeByWitness }];
  }
  if (s.late !== undefined)
    yield ['a late renewal lands', 'x', { ...written(s), atWitness: put(s.atWitness, s.late) }];
  const forgotten = { lease: false, isFreeByWitness: false, isFreeByB: false };
  yield ['an election at A', 'x', { ...givenUp(s), ...forgotten, ping: undefined, pong: undefined }];
}

function givenUp({ renewal, late }: State): Partial<State> {
  return { renewal: undefined, late: renewal?.version === 'current' ? renewal.position : late };
}

/** The steps of the secondary: rules 6 and 7. */
function* ofSecondary(s: State, { aspect, without }: Variant): Generator<Step> {
  if (s.ping && (s.claim === 'none' || without === 'no grant during a claim')) {
    const pong = { lease: s.ping.lease, position: s.ping.position === OPEN ? OPEN : KEEP };
    yield ['grant', 'AB', { ping: undefined, pong, atB: put(s.atB, s.ping.position), mustWait: true }];
  }
  if (s.claim === 'none') {
    if (s.held >= s.atWitness && (s.held >= s.atB || without === 'both positions count'))
      yield ['claim', 'BW', { claim: 'current' }];
    if (s.isClaimed) yield ['withdraw', 'BW', { ...written(s), isClaimed: false }];
  } else yield ['abandon', 'B', { claim: 'none' }];
  if (s.claim === 'current') {
    const mustWait = s.mustWait || without !== 'B waits out the lease';
    yield ['the claim lands', 'BW', { ...written(s), claim: 'won', isClaimed: true, mustWait }];
  }
  if (s.claim === 'won' && !s.mustWait) {
    const serves = aspect === 'probation' && ({ leaseOfB: true, runOfB: 'kept', isClaimed: true } as const);
    yield ['promote', 'BW', { isPromoted: true, ...(serves && { ...written(s), ...serves }), claim: 'none' }];
  }
  const atB = without === 'B stores the position' ? 0 : s.atB;
  yield ['an election at B', 'x', { claim: 'none', mustWait: true, ping: undefined, atB }];
}

/** The steps of B after its promotion. Its higher epoch lets it renew over A, which a restored witness may have taken back. */
function* ofNewPrimary(s: State, { aspect, without }: Variant): Generator<Step> {
  if (aspect !== 'probation') return;
  const run = s.isClaimed ? s.runOfB : 'none';
  const leaseOfB = s.leaseOfB || run === 'ripe' || without === 'a renewal on probation gives no lease';
  yield ['B renews', 'BW', { ...written(s), isClaimed: true, runOfB: continued(run), leaseOfB }];
}

/** The effect of a write to the witness record: every remembered version becomes stale. */
function written(s: State): Partial<State> {
  const stale = (version: Version) => (version === 'current' ? 'stale' : version);
  return {
    claim: stale(s.claim),
    late: undefined,
    renewal: s.renewal && { ...s.renewal, version: stale(s.renewal.version) },
  };
}

function continued(run: Run): Run {
  return run === 'none' || run === 'begun' ? 'begun' : 'kept';
}

function put(stored: number, position: number): number {
  return position === KEEP ? stored : position;
}
