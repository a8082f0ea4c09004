/** config/lease: the TTLs of IAM users. */

import { awsLeaseConfig } from '@holdfast/api/endpoints/aws';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { goDuration, parseDuration } from '../../../base/time.ts';
import { route } from '../../../model/logical/context.ts';
import { defaultsOf, type Entry, shownFields } from '../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

/** The configured TTLs. 0 uses the mount's. A request gives them as strings. */
export const LEASE_FIELDS = {
  ttlMs: { api: 'lease', type: 'duration', vault: 'Lease', show: goDuration },
  maxTtlMs: { api: 'lease_max', type: 'duration', vault: 'LeaseMax', show: goDuration },
} as const;

export type LeaseTimes = Entry<typeof LEASE_FIELDS>;

export const LEASE_TIMES = 'config/lease';

export async function getLeaseTimes(view: ReadTx): Promise<LeaseTimes> {
  return (await getFrozenJson<LeaseTimes>(view, LEASE_TIMES)) ?? defaultsOf(LEASE_FIELDS);
}

function durationOf(name: string, text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined || ms < 0)
    throw badRequest(`Invalid ${name}: time: invalid duration ${JSON.stringify(text.slice(0, 64))}`);
  return ms;
}

export const leaseConfigRoute = route(awsLeaseConfig, {
  async read({ view }) {
    const times = await getFrozenJson<LeaseTimes>(view, LEASE_TIMES);
    if (times === undefined) throw notFound();
    return { data: shownFields(LEASE_FIELDS, times) };
  },
  async update({ view, fields: { lease, lease_max } }) {
    if (!lease || !lease_max) throw badRequest(`'${lease ? 'lease_max' : 'lease'}' is a required parameter`);
    const times: LeaseTimes = {
      ttlMs: durationOf('lease', lease),
      maxTtlMs: durationOf('lease_max', lease_max),
    };
    putJson(view, LEASE_TIMES, times);
    return NO_CONTENT;
  },
});
