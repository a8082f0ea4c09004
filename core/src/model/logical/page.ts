/** The part of a list that a request asks for with `after` and `limit` (LIST_PAGE of api). */
import type { ReadTx } from '../../storage/barrier/store.ts';

export type Page = { readonly after?: string; readonly limit?: number };

type Asked = { readonly after: string | undefined; readonly limit: number | undefined };

/** No limit when it is not positive, and the beginning when `after` is empty. */
export function pageOf({ after, limit }: Asked): Page {
  return {
    ...(after !== undefined && after !== '' && { after }),
    ...(limit !== undefined && limit > 0 && { limit }),
  };
}

/** Names below `prefix`, which are stored in lower case. */
export async function listNames(view: ReadTx, prefix: string, asked: Asked): Promise<readonly string[]> {
  return view.list(prefix, pageOf({ ...asked, after: asked.after?.toLowerCase() }));
}
