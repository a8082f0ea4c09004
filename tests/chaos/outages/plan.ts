/** The faults of one compound outage, from its seed. Pure. */
import { Random } from '../random.ts';

/** The nodes of the primary and of its DR secondary when the outage begins. The first of each is active then. */
export const A = ['a0', 'a1', 'a2'] as const;
export const B = ['b0', 'b1', 'b2'] as const;
export type NodeName = (typeof A | typeof B)[number];

/** tests/chaos/README.md describes each. */
export const KINDS = [
  'crash',
  'hang',
  'power-loss',
  'reboot',
  'disk-full',
  'disk-error',
  'audit-full',
  'key-service',
  'link',
  'witness-link',
  'witness-down',
] as const;
export type Kind = (typeof KINDS)[number];

export type Fault = {
  readonly kind: Kind;
  readonly nodes: readonly NodeName[];
  /** The packets of `nodes` that a network fault drops. Either direction alone stops TCP. */
  readonly drops?: 'inbound' | 'outbound' | 'all';
  /** A route flaps before it stays down: how long it is down and then up, for each time. */
  readonly flapsMs?: readonly (readonly [down: number, up: number])[];
};

export type Plan = {
  readonly faults: readonly (Fault & { readonly afterMs: number })[];
  /** Whether clients create transit keys, for which a primary disarms as soon as its secondary lags. */
  readonly hasKeys: boolean;
};

const GAP_MS = [1000, 4000] as const;
const FLAP_MS = [300, 3000] as const;
const OF_NETWORK: readonly Kind[] = ['key-service', 'link', 'witness-link'];

/** Consecutive seeds cover all of `kinds`. */
export function planOf(seed: number, kinds: readonly Kind[]): Plan {
  const random = new Random(seed).fork();
  const count = random.between(2, 4);
  const inTurn = random.between(0, count - 1);
  const faults = Array.from({ length: count }, (_, at) => {
    const kind = (at === inTurn && kinds[seed % kinds.length]) || random.pick(kinds);
    return {
      kind,
      nodes: kind === 'witness-down' ? [...A, ...B] : victimsOf(random),
      ...(OF_NETWORK.includes(kind) && { drops: random.pick(['inbound', 'outbound', 'all'] as const) }),
      afterMs: at === 0 ? 0 : random.between(...GAP_MS),
    };
  });
  const hasKeys = random.chance(0.3);
  const flap = () => [random.between(...FLAP_MS), random.between(...FLAP_MS)] as const;
  const flapping = faults.map((fault) =>
    fault.drops && fault.kind !== 'key-service' && random.chance(0.4)
      ? { ...fault, flapsMs: [flap(), flap()] }
      : fault,
  );
  return { faults: flapping, hasKeys };
}

export function formatPlan({ faults, hasKeys }: Plan): string {
  const steps = faults.map(({ kind, nodes, drops, flapsMs, afterMs }) =>
    [
      afterMs > 0 && `+${(afterMs / 1000).toFixed(1)}s`,
      kind,
      kind !== 'witness-down' && nodes.join('+'),
      drops,
      flapsMs && 'flapping',
    ]
      .filter(Boolean)
      .join(' '),
  );
  return `${steps.join(', ')}${hasKeys ? ', with keys' : ''}`;
}

/** Picks the nodes to fail, mostly at the primary: an outage that destroys both sites tests little. */
function victimsOf(random: Random): readonly NodeName[] {
  const [site, wholeChance] = random.chance(0.7) ? [A, 0.45] : [B, 0.3];
  if (random.chance(wholeChance)) return site;
  return [random.chance(0.3) ? site[0] : random.pick<NodeName>(site)];
}
