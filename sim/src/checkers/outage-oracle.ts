/** Which of two Raft sites could serve within the guarantees. It knows the faults and the WALs, and reads no status of the product. */
import type { Fact } from '../world/history.ts';
import type { Node, SeveralNodes } from '../world/several-nodes.ts';
import type { World } from '../world/world.ts';

/** A write that is unconfirmed for 1 s may disarm the pair. A new active node first waits 3 s for its secondary. Both less a margin. */
const LAG_MS = 500;
const REGAIN_MS = 2500;
/** The last write before a fault may be on the secondary's disk, and still be unconfirmed. */
const IN_FLIGHT_MS = 700;
/** What a new active node may add to the age of the unconfirmed writes: its margin, and the age of the stored figure. */
const INHERITED_MS = 8000;
/** From the secondary's catching up until both it and the witness have stored the arming. */
const ARMING_MS = 4000;

/** The one secret that a story writes to a synchronous mount. */
export const SYNCHRONOUS_SECRET = 'synchronous';

/** The nodes that could answer a client, if their site were allowed to. */
export function fitNodes(site: SeveralNodes): readonly Node[] {
  return storingNodes(site).filter(({ name }) => !site.auditFailsOn.has(name));
}

export class OutageOracle {
  readonly #world: World;
  readonly #primary: SeveralNodes;
  readonly #secondary: SeveralNodes;
  #unconfirmed: Fact[] = [];
  #active: Node | undefined;
  /** Until the secondary has confirmed a write of the new active node, that node only estimates the age of the backlog. */
  #electedAt: number | undefined;
  /** When the active node before that one was last seen. */
  #activeUntil = Number.POSITIVE_INFINITY;
  /** The wait for the secondary begins with the leader lease. A roll call can delay the node's activation by 2 s more. */
  #leader: { readonly id: string | undefined; readonly since: number } | undefined;
  /** Defined while the primary may have disarmed for a write: since when the pair has been able to arm again. */
  #rearmingSince: number | undefined;

  /** The pair must be armed. */
  constructor(world: World, primary: SeveralNodes, secondary: SeveralNodes) {
    this.#world = world;
    this.#primary = primary;
    this.#secondary = secondary;
    this.#active = primary.active;
  }

  written(facts: readonly Fact[]): void {
    this.#unconfirmed.push(...facts.filter(({ origin }) => origin === this.#primary.name));
  }

  /** Samples the state of both sites. Call it often. */
  sample(): void {
    const { now, witness } = this.#world;
    const { active, name } = this.#primary;
    if (active !== this.#active && this.#electedAt === undefined) this.#activeUntil = now;
    if (active !== this.#active) [this.#active, this.#electedAt] = [active, now];
    const id = this.#primary.database.holder()?.id;
    if (id !== this.#leader?.id) this.#leader = { id, since: now };
    this.#confirm();
    // A node that is stepping down still disarms for the requests in flight.
    const leader = active ?? this.#primary.nodes.get(id ?? '');
    const hasWitness = leader !== undefined && witness.isReachable(name, leader.name);
    const mayDisarm = leader !== undefined && (hasWitness || this.#isLinked()) && this.#exceedsLoss();
    const mayArm =
      hasWitness && this.#isLinked() && this.#electedAt === undefined && this.#isSecondaryReady();
    if (mayDisarm || (this.#rearmingSince !== undefined && !mayArm)) this.#rearmingSince = now;
    else if (now - (this.#rearmingSince ?? now) >= ARMING_MS) this.#rearmingSince = undefined;
  }

  /** Returns the site that could serve, or undefined if neither is allowed to. */
  whoCouldServe(): SeveralNodes | undefined {
    const { failovers, witness } = this.#world;
    const [primary, secondary] = [this.#primary, this.#secondary];
    // The cooldown rules out a second failover.
    if (failovers.primary === secondary) return this.#reachesWitness(secondary) ? secondary : undefined;
    if (fitNodes(primary).length > 0 && this.#isLinked()) return primary;
    if (this.#reachesWitness(primary) && !witness.isClaimed) return primary;
    return this.#reachesWitness(secondary) && this.#rearmingSince === undefined ? secondary : undefined;
  }

  #confirm(): void {
    const { history } = this.#world;
    const head = history.standing(this.#secondary.name)?.head;
    if (head === undefined || !this.#isLinked()) return;
    const last = this.#unconfirmed.findLast((fact) => history.holds(head, fact));
    if (last === undefined) return;
    this.#unconfirmed = this.#unconfirmed.filter(({ index }) => index > last.index);
    if (last.time >= (this.#electedAt ?? 0)) this.#electedAt = undefined;
  }

  #exceedsLoss(): boolean {
    const { now, failovers } = this.#world;
    const counted = this.#unconfirmed.filter(countsAgainstLoss);
    const [first, last] = [counted[0], counted.at(-1)];
    if (first === undefined || last === undefined) return false;
    const maxLossMs = Math.min(...failovers.possible('maxLossMs'));
    if (this.#electedAt !== undefined)
      return (
        now - (this.#leader?.since ?? 0) >= REGAIN_MS &&
        last.time - Math.min(first.time, this.#activeUntil) + INHERITED_MS >= maxLossMs
      );
    return (
      now - (this.#unconfirmed[0]?.time ?? now) >= LAG_MS &&
      last.time - first.time + IN_FLIGHT_MS >= maxLossMs
    );
  }

  #isLinked(): boolean {
    return isLinked(this.#world, this.#primary, this.#secondary);
  }

  #isSecondaryReady(): boolean {
    const site = this.#secondary;
    return fitNodes(site).some(
      (node) => node.isActive && this.#world.witness.isReachable(site.name, node.name),
    );
  }

  #reachesWitness(site: SeveralNodes): boolean {
    return fitNodes(site).some(({ name }) => this.#world.witness.isReachable(site.name, name));
  }
}

/** Whether step-downs and one election, for which `delay` leaves time, have been enough to keep the primary serving. */
export class StepDownOracle {
  readonly #world: World;
  readonly #primary: SeveralNodes;
  readonly #secondary: SeveralNodes;
  readonly #grantor: Node | undefined;
  /** Every process that the primary has had. One that restarts can fail again. */
  readonly #processes = new Set<Node>();
  readonly #withoutWitness = new Set<string>();
  #hasLostGrants = false;
  #hasLostNodes = false;

  constructor(world: World, primary: SeveralNodes, secondary: SeveralNodes) {
    this.#world = world;
    this.#primary = primary;
    this.#secondary = secondary;
    this.#grantor = secondary.active;
  }

  /** A node finds out that it has lost both routes only by timeouts, after which `delay` leaves no time for an election or a second step-down. */
  get mayFailOver(): boolean {
    const intact = fitNodes(this.#primary).filter(({ name }) => !this.#withoutWitness.has(name));
    const hasLostRoutes = this.#withoutWitness.size > 0 && this.#hasLostGrants;
    return (
      this.#hasLostNodes ||
      (hasLostRoutes &&
        (this.#processes.size - intact.length > 1 ||
          votingNodes(this.#primary).length < this.#processes.size))
    );
  }

  /** Samples the state of both sites. Call it often. */
  sample(): void {
    const [world, primary, secondary] = [this.#world, this.#primary, this.#secondary];
    for (const node of primary.nodes.values()) this.#processes.add(node);
    this.#hasLostNodes ||=
      this.#processes.size - votingNodes(primary).length > 1 || fitNodes(primary).length === 0;
    for (const name of primary.names)
      if (!world.witness.isReachable(primary.name, name)) this.#withoutWitness.add(name);
    this.#hasLostGrants ||=
      !isLinked(world, primary, secondary) ||
      !fitNodes(secondary).some((node) => node === this.#grantor && node.isActive);
  }
}

/**
 * Whether an entry counts against `max_loss`. Only a write that is acknowledged without the secondary does, so not a renewal, an
 * expiry or a write to a synchronous mount.
 */
function countsAgainstLoss({ record }: Fact): boolean {
  return record.ops.some(({ key }) => key.includes('/logical/') && !key.endsWith(`/${SYNCHRONOUS_SECRET}`));
}

function isLinked({ network }: World, { name }: SeveralNodes, secondary: SeveralNodes): boolean {
  return (
    network.link(name, secondary.name).up &&
    network.link(secondary.name, name).up &&
    storingNodes(secondary).length > 0
  );
}

/** The unsealed nodes of a majority that runs and has working disks. */
function storingNodes(site: SeveralNodes): readonly Node[] {
  const voting = votingNodes(site);
  return 2 * voting.length > site.names.length
    ? voting.filter(({ isOpen }) => isOpen || !site.staysSealed)
    : [];
}

function votingNodes({ nodes, raft }: SeveralNodes): readonly Node[] {
  return [...nodes.values()].filter(({ name, process }) => {
    const { full, failChance } = raft.diskOf(name).knobs;
    return !process.paused && !full && failChance === 0;
  });
}
