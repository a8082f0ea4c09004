/**
 * An orphan records the tokens that it descends from, so that a rejoin can end what a revived token has created. The record is the
 * `internal` data of the token auth method.
 */

import { isObject } from '@holdfast/api/values';
import { getFrozenJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { tokenKey } from './keys.ts';
import type { TokenEntry } from './token.ts';

/** The time at which each token created the next, by its storage id. */
export type Creators = Readonly<Record<string, number>>;

/** An orphan records this many of its nearest creators, and as many of its earliest. */
const CREATORS_MAX = 8;

export function creatorsOf({ internal }: TokenEntry): Creators {
  return (isObject(internal) && (internal['creators'] as Creators | undefined)) || {};
}

/** The creators of a token that `creator` creates at `now`. */
export async function creatorsBelow(tx: ReadTx, creator: TokenEntry, now: number): Promise<Creators> {
  const all: (readonly [string, number])[] = [];
  let time = now;
  for (let one: TokenEntry | undefined = creator; one !== undefined;) {
    all.push([one.id, time], ...Object.entries(creatorsOf(one)));
    time = one.creationTime;
    one = one.parent === '' ? undefined : await getFrozenJson<TokenEntry>(tx, tokenKey(one.parent));
  }
  return Object.fromEntries([...all.slice(0, CREATORS_MAX), ...all.slice(-CREATORS_MAX)]);
}
