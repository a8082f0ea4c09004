/** Other paths warn of a parameter that they ignore. Here a misspelt or misplaced `dry_run` would carry out the real operation. */
import type { Endpoint } from '@holdfast/api';
import { badRequest } from '../../../../base/refusal.ts';
import type { Request } from '../../../../model/logical/request.ts';

/** Throws Refusal 400 for a parameter that `operation` would ignore. */
export function checkExactParameters(
  operation: string,
  { fields }: Endpoint,
  { body, query }: Request,
): void {
  const unknown = Object.keys(body).find((name) => !Object.hasOwn(fields, name));
  if (unknown !== undefined) throw badRequest(`${operation} has no parameter ${unknown.slice(0, 64)}`);
  if (Object.keys(query).length > 0)
    throw badRequest(`${operation} takes its parameters in the body, not in the URL`);
}
