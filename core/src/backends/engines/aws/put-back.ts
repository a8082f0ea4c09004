/**
 * Put-back for the AWS secrets engine: reapplies the writes to config/root, roles, static roles and their access keys that a
 * failover lost. A key that is put back may since have been deleted in AWS, so the background job checks it.
 */

import {
  copyingBy,
  copyRows,
  grantingRows,
  ifPresent,
  type LostRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { rootKeyPutBack } from '../../accounts/aws-root-key.ts';
import { ensureSeed, SEED } from '../../accounts/seed.ts';
import { SETTINGS } from './account.ts';
import { SEARCH } from './lost-users.ts';
import { ROLES } from './role.ts';
import {
  getStaticKey,
  getStaticRole,
  refuseSharedUser,
  retireRole,
  STATIC_KEYS,
  STATIC_ROLES,
  type StaticKey,
  type StaticRole,
} from './static-role.ts';

/** The rule for config/root and its access key. */
export const rootPutBack: PutBack = rootKeyPutBack(SETTINGS, ifPresent);

/** The rule for dynamic roles. It also needs the lost seed and search entry; see `storeRole`. */
export const rolePutBack: PutBack = {
  ...grantingRows('role', ROLES, 'roles/'),
  withMount: true,
  needs: [SEED, SEARCH],
  plan: copyingBy(storeRole),
};

/**
 * The rule for a static role and its access key. A lost change to a role that exists on this cluster may have taken access away,
 * so `restrictions` reports it as a revived credential, without further details.
 */
export const staticRolePutBack: PutBack = {
  kind: 'static-role',
  withMount: true,
  pathOf: (key) => (staticName(key) === undefined ? undefined : `static-roles/${staticName(key)}`),
  plan: planStatic,
  otherwise: 'These are access keys of static roles that this cluster has deleted.',
  async restrictions({ view }, rows) {
    const key = STATIC_ROLES + staticName(onlyRow(rows)[0]);
    return rows.has(key) && (await view.get(key)) !== undefined ? [RESTRICTS] : [];
  },
};

/**
 * Stores a lost role. The first role for IAM users also brings the lost seed, the secret from which user names are
 * derived, and starts the search for users without leases.
 */
async function storeRole(
  { view, related, env }: PutBackContext,
  _rows: LostRows,
  copy: PutBackPlan['apply'],
): Promise<void> {
  await copy();
  if (related.get(SEARCH) === undefined || (await view.get(SEARCH)) !== undefined) return;
  for (const [key, lost] of related)
    if (lost !== undefined && (key === SEED || key === SEARCH)) view.put(key, lost);
  await ensureSeed(view, env.entropy);
  await setPlan(view, SEARCH, AT_ONCE);
}

/**
 * Plans the put-back of a static role and its key. If both clusters have a key, the newer one is kept, because its rotation may
 * have deleted the older one in AWS.
 */
async function planStatic(at: PutBackContext, rows: LostRows): Promise<PutBackPlan | undefined> {
  const { view } = at;
  const name = staticName(onlyRow(rows)[0]) ?? '';
  const roleRows = new Map([...rows].filter(([key]) => key === STATIC_ROLES + name));
  const copy = await copyRows({ view, untouched: !at.touched.has(STATIC_ROLES + name) }, roleRows);
  if (roleRows.size > 0 && copy.action === 'delete')
    return { ...copy, apply: async () => void (await retireRole(view, name)) };
  const [roleRow, keyRow] = [rows.get(STATIC_ROLES + name), rows.get(STATIC_KEYS + name)];
  const here = await getStaticRole(view, name);
  const role = roleRow ? parseJsonEntry<StaticRole>(roleRow) : here;
  if (role === undefined) return undefined;
  const lost = keyRow && parseJsonEntry<StaticKey>(keyRow);
  const own = here?.userId === role.userId ? await getStaticKey(view, name) : undefined;
  const isNewer = lost !== undefined && (own === undefined || lost.time > own.time);
  return {
    action: 'write',
    state: copy.state === 'same' && isNewer ? 'ready' : copy.state,
    async apply() {
      await refuseSharedUser(view, name, role);
      if (here?.userId !== role.userId) await retireRole(view, name);
      await copy.apply();
      if (lost !== undefined && (isNewer || lost.time === own?.time))
        putJson(view, STATIC_KEYS + name, { ...lost, epoch: '', importEpoch: undefined } satisfies StaticKey);
      await setPlan(view, `static/${name}`, AT_ONCE);
    },
  };
}

function staticName(key: string): string | undefined {
  return /^static-(?:role|key)\/(.+)$/.exec(key)?.[1];
}
