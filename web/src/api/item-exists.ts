import type { Endpoint } from '@holdfast/api';
import { type CallOptions, call } from './call.ts';
import type { FieldValues } from './endpoint-request.ts';
import { hasStatus } from './server-error.ts';

/** Whether an item of this name already exists. Forms check this before they create one, because the write would overwrite it. */
export async function itemExists(
  endpoint: Endpoint,
  values: FieldValues,
  options: CallOptions = {},
): Promise<boolean> {
  try {
    // A missing GitHub mapping is a 200 without data.
    return Object.keys((await call(endpoint, 'read', values, options)).data).length > 0;
  } catch (error) {
    // A token that may not read it can still be allowed to create one.
    if (hasStatus(error, 404, 403)) return false;
    throw error;
  }
}
