/** The lost writes below `sys/` that can be put back: policies, and the leases of secrets that were issued or renewed. */
import { getJson } from '../../../../barrier/json-entry.ts';
import { text } from '../../../../base/bytes.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { type LeaseRow, putSecretLease, type SecretLease } from '../../../../leases/lease.ts';
import {
  type LostRows,
  type Mending,
  namedRows,
  type PutBack,
  type PutBackPlan,
} from '../../../../logical/lost-writes.ts';
import { mountPrefix } from '../../../../mounts/mount.ts';
import { findMount } from '../../../../mounts/table.ts';
import { PASSWORD_POLICIES } from '../../../../policy/password-policy.ts';
import { POLICY_PREFIX } from '../../../../policy/policies.ts';
import { LEASE_PREFIX, leaseKey } from '../../../../tokens/keys.ts';

export const SYSTEM_PUT_BACK: readonly PutBack[] = [
  namedRows('policy', POLICY_PREFIX, 'policies/acl/'),
  namedRows('policy', PASSWORD_POLICIES, 'policies/password/'),
  { ...namedRows('lease', LEASE_PREFIX, 'leases/'), plan: planLease },
];

async function planLease({ tx, untouched, env }: Mending, rows: LostRows): Promise<PutBackPlan | undefined> {
  const [stored] = rows.values();
  const lost: LeaseRow | undefined = stored && JSON.parse(text(stored));
  // A lost revocation is a revived credential.
  if (lost?.kind !== 'secret' || lost.attempts !== undefined) return undefined;
  const found = await findMount(tx, lost.path);
  if (found === undefined || mountPrefix(found.mount) !== lost.storage) return undefined;
  const here = await getJson<SecretLease>(tx, leaseKey(lost.id));
  const ended = here === undefined ? !untouched : here.attempts !== undefined;
  const same = ended
    ? lost.expireTime <= env.clock.now()
    : here !== undefined && !here.unconfirmed && here.expireTime >= lost.expireTime;
  return {
    action: 'write',
    state: same ? 'same' : untouched ? 'ready' : 'conflict',
    apply() {
      if (ended) throw badRequest('this cluster has revoked the secret of this lease');
      putSecretLease(tx, lost, here);
    },
  };
}
