/** Validates and lists the names of roles and library sets. A name may contain slashes, which form folders. */

import { Refusal } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { isNewNameTooLong } from '../../../model/logical/new-name.ts';
import { pageOf } from '../../../model/logical/page.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { NAME_LENGTH_MAX } from '../../directory/names.ts';

type Call = { readonly fields: { readonly name: string } };
type ListCall = Call & { readonly view: ReadTx; readonly fields: Parameters<typeof pageOf>[0] };

/** Returns the request's name in lower case. Throws Refusal 404, as for any unknown path, if it is invalid. */
export function nameIn({ fields: { name } }: Call): string {
  if (/^\w(?:[\w./-]*\w)?$/.test(name)) return name.toLowerCase();
  throw new Refusal(
    404,
    'unsupported path; a name has letters, digits and "_", and inside also ".", "-" and "/"',
  );
}

/** Validates the name for a write. `old` is what is stored under it. */
export function checkNewName(call: Call & Pick<Context, 'isConversion'>, old: object | undefined): void {
  if (isNewNameTooLong(call, call.fields.name, old, NAME_LENGTH_MAX))
    throw new Refusal(404, `unsupported path; a name has up to ${NAME_LENGTH_MAX} characters`);
}

/** Returns an existence check for entries below `prefix`. It runs before the caller is authorized, so it refuses nothing. */
export function existsBelow(prefix: string) {
  return async ({ view, fields }: Call & { readonly view: ReadTx }) =>
    (await view.get(prefix + fields.name.toLowerCase())) !== undefined;
}

export function listBelow(prefix: string) {
  return async ({ view, fields }: ListCall): Promise<Response> => {
    const folder = fields.name === '' ? '' : `${fields.name.toLowerCase()}/`;
    return { data: { keys: await view.list(prefix + folder, pageOf(fields)) } };
  };
}
