/**
 * The value of the leader lease record in the Raft consensus: which node claimed the lease last, and which voters' promises keep
 * it valid. A promise is a node's commitment to support no other lease for a time. Pure.
 */

import { isObject } from '@holdfast/api/values';
import { tryParseJson } from '../../../base/json.ts';
import { Fault } from '../../../base/refusal.ts';
import type { Term } from './ports.ts';

const FORMAT = 1;

export type Claim = {
  readonly term: Term;
  readonly node: string;
  /** Counts the holder's changes, so that a delayed compare-and-swap never finds its value again. */
  readonly edition: number;
  /** The generation of the Raft configuration, which counts recoveries with `peers.json`. */
  readonly generation: number;
  /** Every lease that may still be valid was promised by a majority of these nodes, and is held by one of them. */
  readonly voters: readonly string[];
  /** The maximum length of a promise to such a lease. */
  readonly ms: number;
};

export function encodeClaim(claim: Claim): string {
  return JSON.stringify({ format: FORMAT, ...claim });
}

/** Decodes a claim. Returns undefined for a damaged value, which the next claim replaces. */
export function decodeClaim(stored: string): Claim | undefined {
  const document = tryParseJson(stored);
  if (!isObject(document)) return undefined;
  const { format, term, node, edition, generation, voters, ms } = document;
  if (typeof format === 'number' && format > FORMAT)
    throw new Fault('the leader lease was written by a newer version of Holdfast: upgrade this node');
  if (!isObject(term) || typeof term['number'] !== 'number' || typeof term['id'] !== 'string')
    return undefined;
  if (typeof node !== 'string' || !Array.isArray(voters)) return undefined;
  if (typeof edition !== 'number' || typeof generation !== 'number' || typeof ms !== 'number')
    return undefined;
  return {
    term: { number: term['number'], id: term['id'] },
    node,
    edition,
    generation,
    voters: voters.map(String),
    ms,
  };
}

export function isMajority(voters: readonly string[], counts: (node: string) => boolean): boolean {
  return 2 * voters.filter(counts).length > voters.length;
}

/** Whether every majority of `voters` includes a node for which `counts` is true. */
export function meetsEveryMajority(voters: readonly string[], counts: (node: string) => boolean): boolean {
  return !isMajority(voters, (node) => !counts(node));
}
