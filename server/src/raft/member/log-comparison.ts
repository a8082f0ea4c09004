/**
 * Compares the keys of etcd members. Raft gives them the same entries, but each evaluates the comparisons of a transaction on
 * its own database, which has no checksums: after one flipped bit a member may skip commits without any error.
 *
 * It uses only statuses and serializable ranges. They write nothing and need no quorum, learners serve them, and their result
 * depends neither on etcd's version nor on its compactions.
 */
import { createHash } from 'node:crypto';
import type { Signal, Timers } from '@holdfast/core/base/env';
import { revisionOf } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import type { Span } from '../../storage/etcd/layout.ts';
import { EtcdProblem } from '../../storage/etcd/problem.ts';
import { quorumOf } from './registry.ts';

const POLL_MS = 20;

/** A key range to compare. Only its first pages are compared, each of `limit` keys. */
export type ComparedSpan = Span & { readonly limit: number; readonly pagesMax: number };

export type ComparisonDeps = {
  readonly client: Pick<EtcdClient, 'status' | 'rangeAt'>;
  readonly timers: Timers;
  endpointOf(member: string): string;
  readonly spans: readonly ComparedSpan[];
  /** The timeout of each call. The client applies its multiplier. */
  readonly timeoutMs: number;
  readonly catchUpMsMax: number;
  readonly signal: Signal;
};

/** Members with equal keys. Those of a higher `lag` have applied fewer transactions from the same Raft entries. */
export type Group = { readonly names: readonly string[]; readonly lag: number };

export type ComparisonResult = {
  /** The members that must not be used. */
  readonly odd: readonly string[];
  /** No voter that is absent could change the result. */
  readonly isFinal: boolean;
  /** The members that differ from each other, if nothing shows which is right. */
  readonly disputed: readonly string[];
};

/** Groups members by equal content. `names` are member IDs. A member that does not respond or catch up in time is in no group. */
export async function groupMembers(
  parts: ComparisonDeps,
  names: readonly string[],
  lag = 0,
): Promise<readonly Group[]> {
  if (names.length < 2) return names.map((name) => ({ names: [name], lag }));
  const status = async (name: string) => {
    const found = await parts.client.status(parts.endpointOf(name), optionsOf(parts));
    if (found.header?.memberId !== name) throw new EtcdProblem('unavailable', 'the node has another member');
    return found;
  };
  const first = await queryEach(names, status);
  const revision = Math.max(...[...first.values()].map(revisionOf));
  // Queried afterwards, so this index includes the entry that wrote that revision, if its member responds again.
  const second = await queryEach([...first.keys()], status);
  if (![...first].some(([name, one]) => revisionOf(one) === revision && second.has(name))) return [];
  const index = Math.max(...[...second.values()].map(({ raftIndex }) => raftIndex));
  const digests = await queryEach([...second.keys()], async (name) => {
    let applied = second.get(name)?.raftAppliedIndex ?? 0;
    for (let waited = 0; applied < index; waited += POLL_MS) {
      if (waited >= parts.catchUpMsMax) throw new EtcdProblem('unavailable', 'the member is catching up');
      await parts.timers.sleep(POLL_MS, parts.signal);
      applied = (await status(name)).raftAppliedIndex;
    }
    return digestOf(parts, name, revision);
  });
  const equal = Map.groupBy(digests.keys(), (name) => digests.get(name));
  const behind = equal.get(undefined) ?? [];
  equal.delete(undefined);
  if (equal.size === 0) return [];
  return [
    ...[...equal.values()].map((group) => ({ names: group, lag })),
    ...(await groupMembers(parts, behind, lag + 1)),
  ];
}

/**
 * Decides which group of members has the correct data. A group with `isShort` lacks commits that a node's store has applied, and
 * is wrong unless all groups are short. Among the others, a majority of the voters wins. Without a majority, the groups that have
 * skipped no transaction win, except one with the member `suspect`, which has failed a checksum. The winning group always has a
 * voter, so the cluster can continue.
 */
export function findDivergedMembers(
  groups: readonly (Group & { readonly isShort: boolean })[],
  voters: readonly string[],
  suspect?: string,
): ComparisonResult {
  const votesOf = ({ names }: Group) => names.filter((name) => voters.includes(name)).length;
  const voting = groups.filter((group) => votesOf(group) > 0);
  const whole = voting.filter(({ isShort }) => !isShort || voting.every((other) => other.isShort));
  const majority = whole.find((group) => votesOf(group) >= quorumOf(voters.length));
  const ahead = whole.filter(({ lag }) => whole.every((other) => lag <= other.lag));
  const unsuspected = ahead.filter(
    ({ names }) => ahead.length === 1 || names.every((name) => name !== suspect),
  );
  const right = majority ? [majority] : unsuspected;
  if (right.length === 0) return { odd: [], isFinal: false, disputed: [] };
  const compared = voting.reduce((sum, group) => sum + votesOf(group), 0);
  return {
    odd: groups.flatMap((group) => (right.includes(group) ? [] : group.names)),
    isFinal: majority !== undefined || (compared === voters.length && ahead.length === 1),
    disputed: right.length > 1 ? right.flatMap(({ names }) => names) : [],
  };
}

/** A digest of a member's keys at `revision`. Undefined if the member lacks the revision. */
async function digestOf(parts: ComparisonDeps, name: string, revision: number): Promise<string | undefined> {
  const hash = createHash('sha256');
  try {
    for (const { pagesMax, ...span } of parts.spans) {
      for (let { key } = span, pages = 0; pages < pagesMax; pages++) {
        const request = { ...span, key, revision };
        const { kvs, more } = await parts.client.rangeAt(parts.endpointOf(name), request, optionsOf(parts));
        for (const row of kvs)
          hash
            .update(`${row.modRevision} ${row.key.length} ${row.value.length} `)
            .update(row.key)
            .update(row.value);
        const last = kvs.at(-1)?.key;
        if (!more || last === undefined) break;
        key = Buffer.concat([last, Buffer.of(0)]);
      }
    }
    return hash.digest('hex');
  } catch (error) {
    if (error instanceof EtcdProblem && error.reason === 'future-revision') return undefined;
    throw error;
  }
}

function optionsOf({ timeoutMs, signal }: ComparisonDeps) {
  return { timeoutMs, signal };
}

/** Calls `query` for each member, and returns the results of those that respond. */
async function queryEach<T>(
  names: readonly string[],
  query: (name: string) => Promise<T>,
): Promise<Map<string, T>> {
  const answers = await Promise.allSettled(names.map(async (name) => [name, await query(name)] as const));
  return new Map(answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : [])));
}
