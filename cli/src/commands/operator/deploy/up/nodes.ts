/** Reads the health of a site's nodes, without a token. */
import type { DrMode } from '@holdfast/api/dr-status';
import { apiAddr, type Site } from '@holdfast/server/deploy/description';
import { ApiError } from '../../../../client/errors.ts';
import { RequestError } from '../../../../failure.ts';
import { allOf, HEALTH, parseResponse, type Send } from './requests.ts';

export type NodeHealth = {
  readonly address: string;
  /** The HTTP status, unless it is that of an active node or a standby node that serves. */
  readonly errorStatus: number | undefined;
  readonly initialized: boolean;
  readonly sealed: boolean;
  readonly standby: boolean;
  readonly cluster_id?: string;
  readonly seal_reason?: string;
  readonly awaiting_data?: true;
  readonly replication_dr_mode: DrMode | 'unknown';
  readonly replication_dr_set_id?: string;
  readonly replication_performance_mode: string;
};

/** Returns a site's API addresses. A site on Kubernetes has one: its service, which selects the active pod. */
export function addressesOf(site: Site): readonly string[] {
  return site.hosts.map((host) => apiAddr(site, host));
}

export async function healthAt(send: Send, address: string): Promise<NodeHealth> {
  const health = await send<NodeHealth>({ address, path: HEALTH }).catch((error: unknown) => {
    if (!(error instanceof ApiError) || !error.body.includes('"initialized"')) throw error;
    return { ...parseResponse<NodeHealth>(address, error.body), errorStatus: error.status };
  });
  if (typeof health.initialized !== 'boolean') throw new RequestError(`${address} is not a Holdfast server`);
  return { ...health, address };
}

export function nodesOf(send: Send, site: Site): Promise<readonly NodeHealth[]> {
  return allOf(addressesOf(site).map((address) => healthAt(send, address)));
}
