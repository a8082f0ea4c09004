/** auth/<mount>/crls and auth/<mount>/crls/{name}. */

import { certRevocationList, certRevocationLists } from '@holdfast/api/endpoints/cert';
import { NotText } from '@holdfast/api/text';
import { utf8 } from '../../../base/bytes.ts';
import { statusForFailedCheck } from '../../../base/outage.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import type { RevocationList } from '../../../base/x509/revocation-list.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { deleteUnknownItem } from '../../../replication/lost-items.ts';
import { roleName } from '../role-name.ts';
import { deleteList, fetchedList, getOrigin, LISTS, parseCrls, putList, serialsOf } from './lists.ts';

type Call = Context<typeof certRevocationList>;

export const listRoutes: readonly Route[] = [
  route(certRevocationLists, { list: lowerCaseNamesIn(LISTS) }),
  route(certRevocationList, {
    read,
    update: withExternalCall({ prepare: prepareWrite, call: loadAndStore, handle: async () => NO_CONTENT }),
    delete: remove,
  }),
];

/** The maximum number of serial numbers in a response. */
const SHOWN_MAX = 10_000;

async function read({ view, fields }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const origin = await getOrigin(view, name);
  if (origin === undefined) throw badRequest(`no such CRL ${name}`);
  const serials = await serialsOf(view, name, SHOWN_MAX + 1);
  const shown = serials.slice(0, SHOWN_MAX);
  const { url, nextUpdate } = origin;
  return {
    ...(serials.length > SHOWN_MAX && {
      warnings: [`The list has more serial numbers than the ${SHOWN_MAX} that are shown.`],
    }),
    data: {
      ...(shown.length > 0 && { serials: Object.fromEntries(shown.map((serial) => [serial, {}])) }),
      ...(url !== undefined && { cdp: { url, valid_until: shownTime(nextUpdate) } }),
    },
  };
}

/** Formats a time as Go does, with Go's zero time if there is none. */
function shownTime(ms: number | undefined): string {
  return ms === undefined ? ZERO_TIME : `${new Date(ms).toISOString().slice(0, 19)}Z`;
}

/** The source of a CRL: its text, or a URL. */
type CrlSource = { readonly name: string } & ({ readonly text: string } | { readonly url: string });

async function prepareWrite({ fields }: Call): Promise<CrlSource> {
  const name = roleName(fields.name);
  const { crl, url } = fields;
  if (crl !== undefined) return { name, text: crl };
  if (url === undefined) throw badRequest("one of 'crl' or 'url' must be provided");
  if (url.trim() === '') throw badRequest('empty CRL url');
  return { name, url: url.trim() };
}

async function loadAndStore(given: CrlSource, external: ExternalContext): Promise<void> {
  if ('url' in given) {
    await putList(external.write, given.name, await fetchOrRefuse(external, given.url), given.url);
    return;
  }
  const list = await parseCrls(utf8(given.text.trim()), paceOf(external.env)).catch((error: unknown) => {
    throw error instanceof NotText ? badRequest(`failed to parse CRL: ${error.message}`) : error;
  });
  if (list === undefined)
    throw badRequest('failed to parse CRL: the text is not a PEM CRL, or one of its blocks is damaged');
  await putList(external.write, given.name, list, undefined);
}

/** Fetches a CRL. Throws Refusal 400 if the URL has none. */
async function fetchOrRefuse(external: ExternalContext, url: string): Promise<RevocationList> {
  try {
    return await fetchedList(external, url);
  } catch (failure) {
    if (failure instanceof Fault) throw new Refusal(statusForFailedCheck(failure), failure.message);
    throw failure;
  }
}

async function remove(call: Call): Promise<Response> {
  const { view, fields } = call;
  const name = roleName(fields.name);
  const origin = await getOrigin(view, name);
  if (origin === undefined) return deleteUnknownItem(call, 'CRL', badRequest(`no such CRL ${name}`));
  deleteList(view, name, origin);
  return NO_CONTENT;
}
