/**
 * The search for IAM users whose leases a failover has lost: lists the account's users, and determines their roles and expiry
 * times. The engine recognizes its users by the mark in their names: characters from a keyed hash.
 */

import { hasAwsCode } from '../../../base/aws.ts';
import type { Env } from '../../../base/env.ts';
import { sameJson } from '../../../base/json.ts';
import type { Pace } from '../../../base/pace.ts';
import { textAt } from '../../../base/parsed.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { TtlLimits } from '../../../model/tokens/ttl.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { listAll } from '../../accounts/aws-iam.ts';
import { lifetimeOf, limitsOf } from '../../accounts/life.ts';
import { searchLost } from '../../accounts/lost-users.ts';
import { AFTERMATH_MS, ensureSeed } from '../../accounts/seed.ts';
import { CONNECTION, getAccount, serverAccessOf } from './account.ts';
import { iamOf } from './clients.ts';
import type { User } from './iam-user.ts';
import { getLeaseTimes } from './lease-config.ts';
import { markScore, type Namer } from './names.ts';
import { ROLES } from './role.ts';

/**
 * The key of the search's entry, and the name of its task. Only a mount that has had a role for IAM users has the entry and the
 * task, so no other mount needs iam:ListUsers.
 */
export const SEARCH = 'search/iam';

/** A placeholder for a role that the failover also lost. */
export const UNKNOWN_ROLE = '-';
const REFUSED_PAUSE_MS = 3_600_000;

/** Sets up the search. `limits` are stored for the leases that it creates outside a request. */
export async function prepareSearch(view: Tx, env: Env, limits: TtlLimits): Promise<void> {
  await ensureSeed(view, env.entropy);
  if (sameJson(await getJson(view, SEARCH), limits)) return;
  putJson(view, SEARCH, limits);
  await setPlan(view, SEARCH, AT_ONCE);
}

/** Searches for lost users. Returns the time of the next search, or undefined if none is needed. */
export async function searchLostUsers(
  external: ExternalContext,
  mount: MountEntry,
): Promise<number | undefined> {
  const { env } = external;
  const [stored, account, times] = await external.read((view) =>
    Promise.all([getJson<TtlLimits>(view, SEARCH), getAccount(view), getLeaseTimes(view)]),
  );
  if (stored === undefined) return undefined;
  const limits = limitsOf(mount, stored);
  const serverAccess = serverAccessOf(account);
  return searchLost(external, mount, {
    engine: 'aws',
    connection: CONNECTION,
    list: async () =>
      (await listAll(iamOf(external, account), 'ListUsers', {}, 'Users')).map((user) => ({
        name: textAt(user, 'UserName'),
      })),
    async identifier(madeBy, pace) {
      const roles = await external.read((view) => view.list(ROLES));
      return async ({ id, hash, found: { name } }) => {
        const role = await likeliestRole(env, { settings: account.settings, hash }, roles, name, pace);
        if (role === undefined) return undefined;
        const user: User = {
          ...id,
          name,
          role,
          isUnique: true,
          createTime: madeBy,
          ...(serverAccess && { serverAccess }),
        };
        return { user, expireTime: lifetimeOf(times, limits, madeBy).expireTime };
      };
    },
  }).catch((error: unknown) => {
    if (!hasAwsCode(error, 'AccessDenied')) throw error;
    return afterRefusal(external, mount);
  });
}

/** Returns the role that most likely created the user, or undefined if its name only resembles a mark. */
async function likeliestRole(
  env: Env,
  namer: Omit<Namer, 'roleName'>,
  roles: readonly string[],
  name: string,
  pace: Pace,
): Promise<string | undefined> {
  let best: { readonly score: number; readonly roleName?: string } = { score: 0 };
  for (const roleName of [UNKNOWN_ROLE, ...roles]) {
    const mark = markScore(env, { ...namer, roleName }, name);
    // If the template truncated the mark, only the role name within the user name distinguishes the roles.
    const score = mark + (name.includes(roleName) ? roleName.length : 0);
    if (mark > 0 && score > best.score) best = { score, roleName };
    await pace();
  }
  return best.roleName;
}

/**
 * Logs that AWS denied iam:ListUsers, and returns the time of the next attempt, or undefined if the failover is long past. The
 * policy that Vault's manual recommends lacks this permission, so a denial is retried only hourly.
 */
function afterRefusal({ env, epochs }: ExternalContext, mount: MountEntry): number | undefined {
  env.metrics.increment('holdfast.aws.upkeep_failures');
  env.log
    .named('aws')
    .write('error', 'cannot search for IAM users whose leases were lost: allow iam:ListUsers', {
      mount: mount.path,
    });
  const next = env.clock.now() + REFUSED_PAUSE_MS;
  return next < (epochs().at(-1)?.time ?? 0) + AFTERMATH_MS ? next : undefined;
}
