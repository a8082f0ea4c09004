import type { Endpoint } from '@holdfast/api';
import { type CallOptions, call } from './call.ts';
import type { FieldValues } from './endpoint-request.ts';
import { ServerError } from './server-error.ts';

/** Whether something has this name already: a write would change it, and nobody who creates something means that. */
export async function isThere(
  endpoint: Endpoint,
  values: FieldValues,
  options: CallOptions = {},
): Promise<boolean> {
  try {
    // A missing GitHub mapping is a 200 without data.
    return Object.keys((await call(endpoint, 'read', values, options)).data).length > 0;
  } catch (error) {
    // A token that may not read it can still be allowed to create one.
    if (error instanceof ServerError && (error.status === 404 || error.status === 403)) return false;
    throw error;
  }
}
