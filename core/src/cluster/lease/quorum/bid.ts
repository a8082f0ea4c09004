/**
 * Decides whether a node claims the leader lease. A claim ends the present lease, so the node first asks the others, as in Raft's
 * pre-vote: a single node that has lost contact with the holder cannot disrupt it. A node's promise is its commitment to support
 * no other lease for a time. A bid is the claim to record, with what the pre-vote has learned. The last claim is stored in the
 * consensus. In a reply, `defends` is the lease that the node still holds or is acquiring, and `isVacant` means that its newest
 * lease and all earlier ones have ended. The `generation` counts recoveries with `peers.json`.
 */
import { LEASE_RENEW_MS, LEASE_TRY_MS_MIN, RAFT_LEASE_MS } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import type { NodeInfo } from '../../../model/ha/nodes.ts';
import { type Claim, decodeClaim, isMajority, meetsEveryMajority } from './claim.ts';
import type { Bid, LeaseParts } from './held-lease.ts';
import { type LeaseReply, NO_TERM } from './ports.ts';

/** The replies by node; undefined for a node that cannot be reached. */
type Replies = ReadonlyMap<string, LeaseReply | undefined>;

/** The promises of one round expire within about this time of each other, ms. */
const SPREAD_MS = 50;

/**
 * Runs the pre-vote, and returns the bid. `id` becomes the ID of the new term. Undefined while the lease is held, when too few of
 * the present voters are free, or when the last claim has a newer generation. Throws Fault if too few voters of the last lease
 * respond to show that it has ended.
 */
export async function prepareBid(parts: LeaseParts, info: NodeInfo, id: string): Promise<Bid | undefined> {
  const { record, network, promiser, ms } = parts;
  const stored = await record.read();
  const last = stored === undefined ? undefined : decodeClaim(stored);
  const { generation, voters: present } = network.configuration();
  if (last !== undefined && last.generation > generation) return undefined;
  // With peers.json an operator has declared the other voters lost.
  const inherited = last?.generation === generation ? last.voters : undefined;
  const voters = inherited ?? present;

  const answers = await collectStatuses(parts, last, present, voters);
  if (!isMajority(present, (node) => isFree(answers.get(node)))) return undefined;
  if (last !== undefined && answers.get(last.node)?.defends?.id === last.term.id) return undefined;
  const { newest } = promiser.state();
  const hasEnded =
    newest.id === last?.term.id &&
    [...answers.values()].some((one) => one?.isVacant && one.newest.id === newest.id);
  if (!hasEnded && !meetsEveryMajority(voters, (node) => answers.get(node) !== undefined))
    throw new Fault(
      'too few voters of the last leader lease respond: start them, or rebuild the quorum with peers.json',
    );

  const term = { number: Math.max(newest.number, last?.term.number ?? 0) + 1, id };
  const earlierMs = hasEnded || stored === undefined ? 0 : (last?.ms ?? ms);
  return {
    info,
    stored,
    claim: {
      term,
      node: network.self,
      edition: 0,
      generation,
      voters: hasEnded ? present : voters,
      ms: Math.max(ms, earlierMs),
    },
    processes: new Map(
      [...answers].flatMap(([node, answer]) => (answer ? [[node, answer.process] as const] : [])),
    ),
    knowsHolders: inherited !== undefined,
    earlierMs,
  };
}

/** Asks every node for its lease status, and waits until the outcome of the pre-vote is clear. */
async function collectStatuses(
  { contacts, network, promiser, ms }: LeaseParts,
  last: Claim | undefined,
  present: readonly string[],
  voters: readonly string[],
): Promise<Replies> {
  const answers = new Map<string, LeaseReply | undefined>();
  const { others } = network.configuration();
  const isAwaited = (node: string) => others.includes(node) && !answers.has(node);
  const { term, node: claimant } = last ?? { term: NO_TERM, node: network.self };
  const wasAnnounced = promiser.state().newest.id === term.id;
  contacts.broadcast({ kind: 'status' }, (node, answer) => answers.set(node, answer));
  const isWon = () =>
    isMajority(present, (node) => isFree(answers.get(node))) &&
    (meetsEveryMajority(voters, (node) => answers.get(node) !== undefined) || !voters.some(isAwaited));
  const isLost = () => !isMajority(present, (node) => isAwaited(node) || isFree(answers.get(node)));
  // A promise may expire in a moment, so a silent node is not worth a long wait once a majority has responded.
  await contacts.until(
    () => isLost() || isMajority(present, (node) => answers.get(node) !== undefined),
    ms / 2,
  );
  const multiplier = ms / RAFT_LEASE_MS;
  // The holder may have been paused together with this node, or have recorded its claim just now.
  await Promise.all([
    contacts.until(() => isWon() || isLost(), LEASE_RENEW_MS * multiplier),
    contacts.until(
      () => !isAwaited(claimant) || promiser.isOver(term),
      (wasAnnounced ? LEASE_TRY_MS_MIN : 2 * LEASE_RENEW_MS) * multiplier,
    ),
  ]);
  return answers;
}

/** Whether a node has replied, and has no promise or one that is about to expire. */
function isFree(answer: LeaseReply | undefined): boolean {
  return answer !== undefined && (answer.promise?.leftMs ?? 0) < SPREAD_MS;
}
