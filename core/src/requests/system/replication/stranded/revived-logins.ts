/**
 * Revokes the tokens of logins that this cluster accepted only because it lacked a lost restriction: those with a replaced
 * password, a destroyed secret ID or a deleted role, and those that got a policy which a role had lost. Their children and leases
 * end with them, and so do the orphans that they or other revived tokens have created. A batch token is not stored, so it lasts until it expires.
 */

import type { Signal } from '../../../../base/env.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { LoginTest } from '../../../../model/logical/lost-writes.ts';
import { mountRequestPath } from '../../../../model/mounts/mount.ts';
import { creatorsOf } from '../../../../model/tokens/creators.ts';
import {
  LEASE_PREFIX,
  TOKEN_LEASE_ID_PATTERN,
  TOKEN_PREFIX,
  tokenKey,
} from '../../../../model/tokens/keys.ts';
import { revokeTree } from '../../../../model/tokens/revoke.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import type { StrandedSet } from '../../../../replication/skeleton/stranded/set.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import { type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../../../kernel/core.ts';
import { policiesIn } from '../put-back/login-policies.ts';
import { type LostWrite, rowsOf } from '../put-back/plan.ts';
import type { Finding } from '../put-back/restrictions.ts';
import { inBatches } from './apply.ts';
import { putBackContextOf } from './lost-changes.ts';
import { loginsFolder, putMark } from './marks.ts';

const KEYS_PER_PAGE = 500;

/**
 * Identifies the logins while the credentials are still revived, and returns a function that revokes and counts their tokens.
 * `writes` are those of the logins in a set, and `applied` the restrictions that are about to be put in force.
 */
export async function revivedLogins(
  core: Core,
  set: StrandedSet,
  writes: readonly LostWrite[],
  applied: readonly Finding[],
): Promise<() => Promise<number>> {
  const narrowed = new Set(applied.filter(({ kind }) => kind !== 'password').map(({ source }) => source));
  const byPath = new Map<string, LoginTest[]>();
  const pace = paceOf(core.env);
  for (const write of writes.filter(({ owner }) => owner.mount.table === 'auth' && !owner.isLost)) {
    const test = await core.store.read((tx) => testOf(core, withoutWrites(tx), write, narrowed.has(write)));
    const path = mountRequestPath(write.owner.mount);
    if (test !== undefined) byPath.getOrInsert(path, []).push(test);
    await pace();
  }
  return async () => {
    let count = 0;
    const until = core.env.clock.now();
    for (const [path, tests] of byPath)
      count += await revokeMatching(
        core,
        LEASE_PREFIX + path,
        (token) => token.creationTime <= until && tests.some((test) => test(token)),
        // A review may be interrupted before it has ended their orphans.
        (tx, id) => putMark(tx, loginsFolder(set) + id),
      );
    return count;
  };
}

/**
 * Revokes the orphans that descend from a login that the set has ended, or from one of the `revoked` tokens since its time. No
 * index leads to them, so it reads every token.
 */
export async function revokeOrphans(
  core: Core,
  set: StrandedSet,
  revoked: ReadonlyMap<string, number>,
  signal: Signal | undefined,
): Promise<number> {
  const logins = await core.store.read((tx) => tx.list(loginsFolder(set)));
  const since = new Map([...revoked, ...logins.map((id) => [id, 0] as const)]);
  if (since.size === 0) return 0;
  return revokeMatching(core, TOKEN_PREFIX, (token) => {
    if (signal?.aborted) throw signal.reason;
    return Object.entries(creatorsOf(token)).some(([id, time]) => time >= (since.get(id) ?? Infinity));
  });
}

async function testOf(
  core: Core,
  tx: Tx,
  write: LostWrite,
  isNarrowed: boolean,
): Promise<LoginTest | undefined> {
  const { owner, how, changes, path } = write;
  const at = await putBackContextOf(core, tx, owner, changes, write);
  const since = at?.since;
  if (at === undefined || since === undefined) return undefined;
  const byCredential = await how.revivedLogins?.(at, rowsOf(write));
  const [change] = changes;
  const kept = policiesIn(change?.value);
  const removed =
    isNarrowed && change
      ? policiesIn(await at.view.get(change.key)).filter((one) => !kept.includes(one))
      : [];
  const isDeletedRole = isNarrowed && how.kind === 'role' && change?.value === undefined;
  if (byCredential === undefined && removed.length === 0 && !isDeletedRole) return undefined;
  const name = path.slice(path.lastIndexOf('/') + 1).toLowerCase();
  return (token) => {
    if (token.creationTime < since) return false;
    if (byCredential?.(token)) return true;
    const role = owner.backend?.roleOfToken?.(token) ?? token.role;
    // A token does not record the groups of its login, so for their mappings the policy alone decides.
    const subject =
      how.kind === 'role' ? role : how.kind.startsWith('user') ? token.metadata['username'] : name;
    return (
      subject?.toLowerCase() === name &&
      (isDeletedRole || token.policies.some((one) => removed.includes(one)))
    );
  };
}

/** Revokes and counts the matching tokens whose entries or leases are below `prefix`. */
async function revokeMatching(
  core: Core,
  prefix: string,
  matches: LoginTest,
  record?: (tx: Tx, id: string) => void,
): Promise<number> {
  const revoke = async (key: string) => {
    const id = prefix === TOKEN_PREFIX ? key.slice(prefix.length) : TOKEN_LEASE_ID_PATTERN.exec(key)?.[1];
    const token = id && (await core.store.read((tx) => getJson<TokenEntry>(tx, tokenKey(id))));
    if (!token || !matches(token)) return false;
    return core.store.transact((tx) => {
      record?.(tx, id);
      return revokeTree(tx, tokenDeps(core), id);
    });
  };
  let count = 0;
  for (let keys: readonly string[] = []; ;) {
    const after = keys.at(-1);
    keys = await core.store.read((tx) => tx.scan(prefix, KEYS_PER_PAGE, after));
    count += (await inBatches(core.env, keys, revoke)).filter(Boolean).length;
    if (keys.length < KEYS_PER_PAGE) return count;
  }
}
