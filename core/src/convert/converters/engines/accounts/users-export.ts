/**
 * Exports the dynamic users of the database, LDAP and AWS engines to Vault or OpenBao (the target). The target knows such a user
 * only by its lease, so each one without a lease is reported as lost. Holdfast numbers the users of each connection and epoch, so
 * that after a failover it can search for those whose leases were lost. A user's state is `intended` until its creation has
 * finished, and `leased` afterwards. `isUnique` means that the name itself shows that Holdfast generated it.
 */
import { DUE, PLANS, type Plan, SECONDARY_AGENDA } from '../../../../backends/accounts/agenda.ts';
import { SEED } from '../../../../backends/accounts/seed.ts';
import { getUserState, type UserId, type UserState, userKey } from '../../../../backends/accounts/serials.ts';
import { EPOCH_KEY } from '../../../../backends/accounts/upkeep.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { SecretLease } from '../../../../model/leases/lease.ts';
import { mountRequestPath } from '../../../../model/mounts/mount.ts';
import { leaseKey } from '../../../../model/tokens/keys.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../../storage/barrier/listing.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { ExportItem, ExportSection } from '../../../contract/exporter.ts';
import { type Decisions, omitted } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';

const USERS = 'user/';
const PAGE_KEYS = 256;
const OF_HOLDFAST = 'only Holdfast searches for users that a failover has lost';

/** Export decisions for the fields that identify a user in Holdfast. All are omitted. */
export const USER_ID: Decisions<UserId & { readonly isUnique: boolean }> = omitted(
  OF_HOLDFAST,
  'connection',
  'epoch',
  'serial',
  'isUnique',
);

/** Returns the sections that all these engines share. `pathOf` gives the API path of a connection. */
export function accountSections(pathOf: (connection: string) => string): readonly ExportSection[] {
  return [
    { keys: USERS, export: (item) => reportUnleased(item, pathOf), ifLeftOut: 'nothing' },
    { keys: PLANS, export: (item) => reportSearch(item, pathOf), ifLeftOut: 'nothing' },
    ...[DUE, EPOCH_KEY, SECONDARY_AGENDA].map((keys) => ({
      keys,
      skipped: 'the target plans its own tasks',
    })),
    { keys: SEED, skipped: 'the names and passwords of the target are random' },
    { keys: 'series/', skipped: 'the target does not number its users' },
    { keys: 'findings/', skipped: 'counters; each user that a search has found has a lease' },
  ];
}

/** Fails unless the user is known to be the engine's: the target would delete any user of that name. */
export async function mustBeOwn(
  { view }: ExportItem,
  user: UserId & { readonly name: string; readonly isUnique: boolean },
): Promise<void> {
  if (!user.isUnique && (await getUserState(view, user)) === undefined)
    throw new Unconvertible(`the name ${user.name} may belong to another user by now`);
}

/** Yields the mount's leases whose IDs begin with `folder`. */
export async function* leasesIn(item: ExportItem, folder: string): AsyncGenerator<SecretLease> {
  const [tx, pace] = [inNamespace(item.tx, undefined), paceOf(item.env)];
  const prefix = leaseKey(mountRequestPath(item.mount.entry) + folder);
  for await (const key of eachKey(tx, prefix, PAGE_KEYS)) {
    const lease = await getJson<SecretLease>(tx, key);
    if (lease !== undefined) yield lease;
    await pace();
  }
}

/**
 * Reports users without a lease. One whose creation was interrupted has its write-ahead lease, unless an operator has
 * force-revoked that.
 */
async function reportUnleased(item: ExportItem, pathOf: (connection: string) => string): Promise<void> {
  const state = item.json<UserState>();
  const name = typeof state === 'object' ? state.createdAs : undefined;
  if (state !== 'intended' && name === undefined) return;
  const leased = await item.once('users with a lease stored ahead', async () => {
    const keys = new Set<string>();
    for await (const { internal } of leasesIn(item, '')) {
      // Only a user has a serial number.
      const user = 'serial' in internal ? (internal as UserId) : undefined;
      if (user && (await getUserState(item.view, user)) !== 'leased') keys.add(userKey(user));
    }
    return keys;
  });
  if (leased.has(USERS + item.name) || (await item.view.get(USERS + item.name)) === undefined) return;
  item.report(
    'loss',
    `the creation of ${name === undefined ? 'a user' : `the user ${name}`} was interrupted, and it has no lease: if it exists, delete it manually`,
    pathOf(item.name.slice(0, item.name.indexOf('/'))),
  );
}

/** Reports a connection whose search for lost users is failing. */
async function reportSearch(item: ExportItem, pathOf: (connection: string) => string): Promise<void> {
  const [, connection] = /^search\/(.*)$/s.exec(item.name) ?? [];
  if (connection === undefined || item.json<Plan>().error === undefined) return;
  if ((await item.view.scan(`series/${connection}/`, 1)).length === 0) return;
  item.report(
    'loss',
    'the search for users whose leases were lost in a failover or restore is failing, and the target will not find them: repair the connection, and export again',
    pathOf(connection),
  );
}
