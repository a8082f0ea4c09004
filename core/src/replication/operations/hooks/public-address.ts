/**
 * Checks which cluster the clients' address leads to now. The response is not authenticated, so it is only displayed, and can at
 * most delay a hook.
 */

import type { PublicAddressCheck } from '@holdfast/api/hooks';
import { objectOf } from '@holdfast/api/values';
import { type Bytes, tryText } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { tryParseJson } from '../../../base/json.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { DrContext } from '../../dr/context.ts';
import type { PublicAddress } from './edge.ts';
import { drRole, type RoleInEpoch } from './role-change.ts';

type Finding = readonly [state: PublicAddressCheck['state'], text: string];
type Fields = Readonly<Record<string, unknown>>;

/** The health statuses of an active node, a standby node and a performance standby node. */
const SERVING_STATUSES = [200, 429, 473];

export async function checkPublicAddress(
  dr: DrContext,
  address: PublicAddress,
  signal: Signal = dr.state.signal(),
): Promise<PublicAddressCheck> {
  const [state, finding] = await address.readHealth(signal).then(
    ({ status, body }) => findingOf(drRole(dr), status, fieldsOf(body)),
    (): Finding => ['unknown', 'did not respond to this server'],
  );
  const summary = `${address.url} ${finding}.`;
  return { address: address.url, state, summary, checked_at: rfc3339(dr.deps.env.clock.now()) };
}

/** Whether clients reach another serving primary of this replication set, which this cluster's epoch would not fence. */
export async function reachesRival(dr: DrContext, address: PublicAddress, signal: Signal): Promise<boolean> {
  const reply = await address.readHealth(signal).catch(() => undefined);
  if (reply === undefined || !SERVING_STATUSES.includes(reply.status)) return false;
  const {
    replication_dr_mode: mode,
    replication_dr_set_id: set,
    replication_dr_epoch: epoch,
  } = fieldsOf(reply.body);
  const { counter, id }: Fields = Object(epoch);
  const own = drRole(dr);
  return mode === 'primary' && set === own.set && id !== own.epochId && Number(counter) >= own.epoch;
}

function fieldsOf(body: Bytes): Fields {
  return objectOf(tryParseJson(tryText(body) ?? ''));
}

function findingOf(own: RoleInEpoch, status: number, health: Fields): Finding {
  const { sealed, cluster_name: given, replication_dr_mode: mode, replication_dr_set_id: set } = health;
  if (sealed === true) return ['elsewhere', 'reaches a sealed node'];
  if (sealed !== false) return ['unknown', `returned HTTP ${status} and no health status`];
  // Another server wrote the name, and a terminal will show it.
  const name = typeof given === 'string' && /^[ -~]{1,100}$/.test(given) ? given : 'a cluster';
  if (own.role === 'disabled' && mode === 'disabled' && SERVING_STATUSES.includes(status))
    return ['reaches', `reaches ${name}`];
  if (mode !== 'primary' || !SERVING_STATUSES.includes(status))
    return ['elsewhere', `reaches ${name}, which is not a serving DR primary`];
  const { counter, id }: Fields = Object(health['replication_dr_epoch']);
  if (typeof counter !== 'number') return ['unknown', `reaches ${name}, which reports no epoch`];
  if (set !== own.set) return ['elsewhere', `reaches ${name}, the primary of another replication set`];
  // Two promotions can have one counter. Any cluster but the primary may be behind.
  return id === own.epochId || (own.role !== 'primary' && counter > own.epoch)
    ? ['reaches', `reaches ${given === '' ? '' : `${name}, `}the primary in epoch ${counter}`]
    : ['elsewhere', `reaches ${name} in epoch ${counter}, not the primary of epoch ${own.epoch}`];
}
