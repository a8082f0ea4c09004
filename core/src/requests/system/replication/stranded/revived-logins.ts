/**
 * Revokes the tokens of logins that this cluster accepted only because it lacked a lost restriction: those with a replaced
 * password, a destroyed secret ID or a deleted role, and those that got a policy which a role had lost. Their children and leases
 * end with them. A batch token is not stored, so it lasts until it expires.
 */

import { paceOf } from '../../../../base/pace.ts';
import type { LoginTest } from '../../../../model/logical/lost-writes.ts';
import { mountRequestPath } from '../../../../model/mounts/mount.ts';
import { LEASE_PREFIX, TOKEN_LEASE_ID_PATTERN, tokenKey } from '../../../../model/tokens/keys.ts';
import { revokeTree } from '../../../../model/tokens/revoke.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import { type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../../../kernel/core.ts';
import { policiesIn } from '../put-back/login-policies.ts';
import { type LostWrite, rowsOf } from '../put-back/plan.ts';
import type { Finding } from '../put-back/restrictions.ts';
import { inBatches } from './apply.ts';
import { putBackContextOf } from './lost-changes.ts';

const LEASES_PER_PAGE = 500;

/**
 * Identifies the logins while the credentials are still revived, and returns a function that revokes and counts their tokens.
 * `writes` are those of the logins in a set, and `applied` the restrictions that are about to be put in force.
 */
export async function revivedLogins(
  core: Core,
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
      count += await revokeBelow(
        core,
        path,
        (token) => token.creationTime <= until && tests.some((test) => test(token)),
      );
    return count;
  };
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

/** Revokes the matching tokens that the auth method at `path` has issued. */
async function revokeBelow(core: Core, path: string, matches: LoginTest): Promise<number> {
  const revoke = (key: string) =>
    core.store.transact(async (tx) => {
      const id = TOKEN_LEASE_ID_PATTERN.exec(key)?.[1];
      const token = id === undefined ? undefined : await getJson<TokenEntry>(tx, tokenKey(id));
      return token !== undefined && matches(token) && revokeTree(tx, tokenDeps(core), token.id);
    });
  let count = 0;
  for (let keys: readonly string[] = []; ;) {
    const after = keys.at(-1);
    keys = await core.store.read((tx) => tx.scan(LEASE_PREFIX + path, LEASES_PER_PAGE, after));
    count += (await inBatches(core.env, keys, revoke)).filter(Boolean).length;
    if (keys.length < LEASES_PER_PAGE) return count;
  }
}
