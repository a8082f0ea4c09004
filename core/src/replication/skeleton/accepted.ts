/** The shape of administrative answers: 200, no data, warnings, as from Vault (its API pages say 204). */
import type { Response } from '../../model/logical/request.ts';

export function accepted(...warnings: readonly (string | undefined)[]): Response {
  return { status: 200, data: null, warnings: warnings.filter((warning) => warning !== undefined) };
}
