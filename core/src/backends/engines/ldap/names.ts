/** Names of roles and library sets, which form folders. */

import { Refusal } from '../../../base/refusal.ts';
import { pageOf } from '../../../model/logical/page.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { NAME_LENGTH_MAX } from '../../directory/names.ts';

type Call = { readonly fields: { readonly name: string } };
type ListCall = Call & { readonly view: ReadTx; readonly fields: Parameters<typeof pageOf>[0] };

/** In lower case. Refusal 404, as for any path that leads nowhere, when it cannot be a name. */
export function nameIn({ fields: { name } }: Call): string {
  if (name.length <= NAME_LENGTH_MAX && /^\w(?:[\w./-]*\w)?$/.test(name)) return name.toLowerCase();
  throw new Refusal(
    404,
    'unsupported path; a name has letters, digits and "_", and inside also ".", "-" and "/"',
  );
}

/** For the existence check, which runs before the caller is authorized and so refuses nothing. */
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
