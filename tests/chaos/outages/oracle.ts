/**
 * Whether some site could serve within the guarantees, once the faults have stopped changing. Pure. It knows the faults, the clients'
 * requests and whether the witness stores a claim. It knows no status, and not whether the primary has disarmed: a needless disarming
 * must not excuse a missed failover.
 */
import { isStored, type Request } from '../witness/judge.ts';
import { A, B, type Fault, type Kind, type NodeName } from './plan.ts';

/** It took effect between the two times, which are on the clock of the requests. */
export type Injected = Fault & { readonly fromMs: number; readonly toMs: number };

export type Facts = {
  readonly faults: readonly Injected[];
  readonly hasKeys: boolean;
  readonly maxLossMs: number;
  readonly requestsToA: readonly Request[];
  /** B has claimed the witness, or replaced A there. The cooldown rules out a second failover. */
  readonly isClaimed: boolean;
};

/** `undecided`: it depends on a race that the clients cannot observe. */
export type Expectation =
  | { readonly kind: 'service' }
  | { readonly kind: 'nobody' | 'undecided'; readonly cause: keyof typeof CAUSES };

/** What a status has to mention. */
const CAUSES = {
  'no site has a working node': /quorum|disk|storage|audit|seal/i,
  'no working node gets the write lease': /witness|write lease/i,
  'B may lack writes': /disarmed|lack/i,
  'B failed after its claim': /claimed|fenced|promoted|primary|write lease/i,
} as const;

const COMMAND = /holdfast operator dr (?:failover|safety -suspend|follow)/;
const QUORUM = 2;
/** A primary may disarm for a request that has waited this long. */
const LAG_MS = 1000;
const FATAL: readonly Kind[] = ['crash', 'hang', 'power-loss', 'disk-error'];
const OF_VOTE: readonly Kind[] = [...FATAL, 'reboot', 'disk-full'];
const LOCAL: readonly Kind[] = [...OF_VOTE, 'audit-full'];
const OF_WITNESS: readonly Kind[] = ['witness-link', 'witness-down'];

export function expectationOf(facts: Facts): Expectation {
  const { faults, isClaimed } = facts;
  const [worst, best] = [new Nodes(faults), new Nodes(faults, true)];
  const isCertain = isClaimed
    ? worst.reachesWitness(B)
    : worst.getsLease(A, B) || (worst.reachesWitness(B) && !mayHaveDisarmed(facts));
  if (isCertain) return { kind: 'service' };
  const isPossible = isClaimed
    ? best.getsLease(B, A) || best.getsGrants(A, B)
    : best.getsLease(A, B) || (best.reachesWitness(B) && !isBeyondLoss(facts));
  const kind = isPossible ? 'undecided' : 'nobody';
  if ([A, B].every((site) => worst.working(site).length === 0))
    return { kind, cause: 'no site has a working node' };
  if (isClaimed) return { kind, cause: 'B failed after its claim' };
  return {
    kind,
    cause: worst.reachesWitness(B) ? 'B may lack writes' : 'no working node gets the write lease',
  };
}

/** False if step-downs and one election, for which `delay` leaves time, give A an active node that works and gets the write lease. */
export function mayFailOver(faults: readonly Fault[]): boolean {
  const voters = A.filter((node) => !has(faults, node, OF_VOTE));
  if (voters.length < QUORUM || voters.every((node) => has(faults, node, ['audit-full']))) return true;
  const candidates = has(faults, 'a0', LOCAL) ? A : A.slice(0, 1);
  // A rebooted node may win the election, and fail again before it has reached B.
  const failsTwice = faults.some((fault, at) =>
    candidates.some((node) => has([fault], node, ['reboot']) && has(faults.slice(at + 1), node, OF_VOTE)),
  );
  // A node finds out that it has lost both routes only by timeouts, after which `delay` leaves time for one step-down.
  const isOneStep = A.every(
    (node) => !has(faults, node, node === 'a0' ? OF_VOTE : [...LOCAL, ...OF_WITNESS]),
  );
  return (
    failsTwice ||
    (!isOneStep && candidates.some((node) => has(faults, node, OF_WITNESS)) && disturbsReplication(faults))
  );
}

/** The first of `messages` that names the cause and a command. No command helps while no node works. */
export function explanationIn(messages: readonly string[], cause: keyof typeof CAUSES): string | undefined {
  return messages.find(
    (text) => CAUSES[cause].test(text) && (cause === 'no site has a working node' || COMMAND.test(text)),
  );
}

/** What the nodes can do under some faults: certainly, or with luck. */
class Nodes {
  readonly #faults: readonly Fault[];
  readonly #isLucky: boolean;

  constructor(faults: readonly Fault[], isLucky = false) {
    this.#faults = faults;
    this.#isLucky = isLucky;
  }

  /** Those that could store and audit a write. */
  working(site: readonly NodeName[]): readonly NodeName[] {
    return this.#electable(site, [...FATAL, 'disk-full']).filter(
      (node) => !has(this.#faults, node, ['audit-full']),
    );
  }

  reachesWitness(site: readonly NodeName[]): boolean {
    return this.working(site).some((node) => !has(this.#faults, node, OF_WITNESS));
  }

  /** A full disk may still have space for what a grant needs. */
  getsGrants(site: readonly NodeName[], other: readonly NodeName[]): boolean {
    const grantors = this.#electable(other, this.#isLucky ? FATAL : [...FATAL, 'disk-full']);
    return [this.working(site), grantors].every((nodes) =>
      nodes.some((node) => !has(this.#faults, node, ['link'])),
    );
  }

  getsLease(site: readonly NodeName[], other: readonly NodeName[]): boolean {
    return this.reachesWitness(site) || this.getsGrants(site, other);
  }

  /** A sealed node keeps its vote. */
  #electable(site: readonly NodeName[], disabling: readonly Kind[]): readonly NodeName[] {
    const voters = site.filter((node) => !has(this.#faults, node, disabling));
    return voters.length < QUORUM ? [] : voters.filter((node) => !this.#isSealed(node));
  }

  /** With luck, a node unseals between its reboot and the loss of its key service. */
  #isSealed(node: NodeName): boolean {
    const kinds = this.#faults.filter(({ nodes }) => nodes.includes(node)).map(({ kind }) => kind);
    const lostAt = kinds.indexOf('key-service');
    return lostAt >= 0 && kinds.includes('reboot', this.#isLucky ? lostAt : 0);
  }
}

/** Whether A outlived a disturbance of the replication for longer than its clients' writes could go unconfirmed. */
function mayHaveDisarmed({ faults, hasKeys, maxLossMs }: Facts): boolean {
  const start = firstAfterWhich(faults, disturbsReplication);
  if (start === undefined) return false;
  const end = firstAfterWhich(faults, (some) => !new Nodes(some, true).getsLease(A, B));
  if (end === undefined) return true;
  const earlier = faults.slice(0, faults.indexOf(end));
  // A new active node overestimates the age of the writes that B lacks, by nearly all of this `max_loss`.
  const isNew = disturbs(earlier, A, [...LOCAL, 'witness-link']);
  return end.toMs - start.fromMs >= (hasKeys || isNew ? LAG_MS : maxLossMs - LAG_MS);
}

/** Whether A has acknowledged, with the whole link down, what a failover must not lose. */
function isBeyondLoss({ faults, requestsToA, maxLossMs }: Facts): boolean {
  const cut = firstAfterWhich(faults, (some) =>
    [A, B].some((site) => site.every((node) => has(some, node, ['link']))),
  );
  const missing = requestsToA.filter((one) => cut !== undefined && isStored(one) && one.sentMs > cut.toMs);
  const spanMs =
    Math.max(...missing.map((one) => one.sentMs)) - Math.min(...missing.map((one) => one.answeredMs));
  return spanMs > maxLossMs || missing.some(({ kind }) => kind === 'key');
}

/** An active node of B that loses the witness hands over, too. */
function disturbsReplication(faults: readonly Fault[]): boolean {
  return faults.some(({ kind }) => kind === 'link') || disturbs(faults, B, [...LOCAL, 'witness-link']);
}

/** Whether more than one standby node is affected, or the active node. */
function disturbs(faults: readonly Fault[], site: readonly NodeName[], kinds: readonly Kind[]): boolean {
  const affected = site.filter((node) => has(faults, node, kinds));
  return affected.length > 1 || affected[0] === site[0];
}

function firstAfterWhich(
  faults: readonly Injected[],
  holds: (some: readonly Fault[]) => boolean,
): Injected | undefined {
  return faults.find((_, at) => holds(faults.slice(0, at + 1)));
}

function has(faults: readonly Fault[], node: NodeName, kinds: readonly Kind[]): boolean {
  return faults.some(({ kind, nodes }) => kinds.includes(kind) && nodes.includes(node));
}
