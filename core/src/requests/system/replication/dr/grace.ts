/** sys/replication/dr/grace: lists the leases whose expiry is postponed by the grace period after a failover, or ends that period. */

import { sysReplicationDrGrace } from '@holdfast/api/endpoints/sys-replication-safety';
import { paceOf } from '../../../../base/pace.ts';
import { rfc3339 } from '../../../../base/time.ts';
import { dueLeases } from '../../../../model/leases/expiry.ts';
import { graceEndOf } from '../../../../model/leases/grace.ts';
import { type Json, NO_CONTENT } from '../../../../model/logical/request.ts';
import { endGrace, type Grace, graceAt } from '../../../../model/tokens/grace.ts';
import { leaseExpiryKey } from '../../../../model/tokens/keys.ts';
import { type Core, systemRoute, tokenDeps } from '../../../kernel/core.ts';

const LEASES_MAX = 10_000;
const PAGE = 200;

/** Lists the leases in the grace period. Returns LEASES_MAX + 1 of them if there are more. */
async function leasesIn(core: Core, grace: Grace): Promise<readonly Json[]> {
  const { env, store } = core;
  const pace = paceOf(env);
  const leases: Json[] = [];
  let after: string | undefined = leaseExpiryKey(grace.from, '');
  while (after !== undefined && leases.length <= LEASES_MAX) {
    const behind: string = after;
    const page = await store.read((tx) => dueLeases(tx, grace.until, PAGE, behind));
    for (const { id, expireTime } of page) {
      const end = await store.read((tx) => graceEndOf(tx, id, env.clock.now(), tokenDeps(core)));
      if (end !== undefined)
        leases.push({ lease_id: id, expire_time: rfc3339(expireTime), grace_until: rfc3339(end) });
      await pace();
    }
    after = page.at(-1)?.key;
  }
  return leases;
}

export const replicationDrGraceRoute = systemRoute(sysReplicationDrGrace, {
  async read({ core, env }) {
    const grace = await core.store.read((tx) => graceAt(tx, env.clock.now()));
    const leases = grace === undefined ? [] : await leasesIn(core, grace);
    const shown = (time: number | undefined) => (time === undefined ? null : rfc3339(time));
    return {
      data: {
        active: grace !== undefined,
        window_start: shown(grace?.from),
        window_end: shown(grace?.to),
        ends: shown(grace?.until),
        leases: leases.slice(0, LEASES_MAX),
        truncated: leases.length > LEASES_MAX,
      },
    };
  },
  async delete({ tx }) {
    endGrace(tx);
    return NO_CONTENT;
  },
});
