/** Reads sys/replication/dr/status as the type that the API declares. */
import type { AnyStatus, ServingStatus } from '@holdfast/api/dr-status';
import { STATUS_CLOSED } from '@holdfast/api/who-serves';
import { compactJson } from '../output/json.ts';
import { ApiError } from './errors.ts';
import type { Secret } from './secret.ts';

export const DR_STATUS = 'sys/replication/dr/status';

export function drStatusIn(secret: Secret | undefined): AnyStatus {
  return JSON.parse(compactJson(secret?.data ?? {}));
}

/** Returns the name and address of the serving cluster, as far as they are known. */
export function placeOf({ cluster_name, cluster_id, api_address, cluster_address }: ServingStatus): string {
  return [cluster_name || cluster_id, api_address || cluster_address].filter(Boolean).join(' at ');
}

/** Whether `error` is the 404 of a hardened listener, which shows the status only to a valid token. */
export function isStatusClosed(error: unknown): boolean {
  return error instanceof ApiError && error.status === 404 && error.message.includes(STATUS_CLOSED);
}
