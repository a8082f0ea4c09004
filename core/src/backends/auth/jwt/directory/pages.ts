/**
 * Calls to Microsoft Graph and Google's APIs. A list of groups is either fetched completely or fails with a Fault, because the
 * policy of a missing group may deny something.
 */
import { isTransientStatus } from '@holdfast/api/retry';
import { isObject } from '@holdfast/api/values';
import { JSON_FREE_FORM_LIMITS } from '../../../../base/json.ts';
import { Outage } from '../../../../base/outage.ts';
import type { HttpReply, OutboundRequest } from '../../../../base/outside.ts';
import { itemsAt, textAt } from '../../../../base/parsed.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { documentIfAny, FETCH_MS_MAX, type FetchContext, fetchWithRetries } from '../../jose/fetch.ts';
import { parseAddress } from '../oidc/address.ts';

/** One page as the service sent it. The last page has no `next`. */
type Page = { readonly items: unknown; readonly next: unknown };

export type GroupPages = readonly (readonly string[])[];

/** An error response of the service that a retry would not change. */
export class Rejected extends Fault {
  readonly status: number;
  readonly code: string;

  constructor(message: string, status: number, code: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

const GROUPS_MAX = 20_000;
/** Pages may be short or empty. */
const PAGES_MAX = 1000;
const REASON_CHARACTERS_MAX = 400;
/** One response of Graph has up to 11,000 IDs. */
const LIMITS = { ...JSON_FREE_FORM_LIMITS, exactNumbers: false };
/** Google also throttles with status 403 ("Directory API: Limits and Quotas"). */
const THROTTLED = ['userRateLimitExceeded', 'rateLimitExceeded', 'quotaExceeded'];

/**
 * Sends a request and returns the JSON object of a 200 response. Throws Outage if throttling outlasts the retries, and otherwise
 * Fault.
 */
export async function call(external: FetchContext, request: OutboundRequest): Promise<Json> {
  const reply = await fetchWithRetries(
    external,
    { ...request, followsNoRedirect: true },
    FETCH_MS_MAX,
    isTransient,
  );
  const body = reply.body.length === 0 ? undefined : documentIfAny(reply, LIMITS);
  if (reply.status === 200 && isObject(body) && body['error'] === undefined) return body;
  const code = textAt(body, 'error', 'code') || textAt(body, 'error');
  const description = textAt(body, 'error', 'message') || textAt(body, 'error_description');
  const outcome = reply.status === 200 ? 'a malformed response' : `status ${reply.status}`;
  const message = [`${parseAddress(request.url)?.hostname} returned ${outcome}`, code, description]
    .filter((part) => part !== '')
    .join(': ')
    .slice(0, REASON_CHARACTERS_MAX);
  throw isTransient(reply) ? new Outage(message) : new Rejected(message, reply.status, code);
}

/** Builds a GET with an access token, or a POST if there is a `body`. */
export function authorized(token: string, url: string, body?: Json): OutboundRequest {
  const authorization = `Bearer ${token}`;
  if (body === undefined) return { method: 'GET', url, headers: { authorization } };
  const headers = { authorization, 'content-type': 'application/json' };
  return { method: 'POST', url, headers, body: JSON.stringify(body) };
}

/**
 * Fetches all pages, and returns the groups that each adds. An item is a name, or has it in `field`. The first page has the
 * cursor ''.
 */
export async function groupPages(
  field: string,
  pageAt: (cursor: string) => Promise<Page>,
): Promise<GroupPages> {
  const pages: (readonly string[])[] = [];
  const groups = new Set<string>();
  const cursors = new Set<string>();
  for (let cursor = ''; cursors.size < PAGES_MAX && !cursors.has(cursor);) {
    cursors.add(cursor);
    const page = await pageAt(cursor);
    const next = page.next ?? '';
    if (!Array.isArray(page.items) || typeof next !== 'string')
      throw new Fault('the list of groups is malformed');
    const names = page.items.map((item) => textAt(item) || textAt(item, field));
    pages.push(addGroups(groups, names));
    if (next === '') return pages;
    cursor = next;
  }
  throw new Fault('the list of groups does not end');
}

/** Adds `names` to `groups`, and returns those that were new. */
export function addGroups(groups: Set<string>, names: readonly string[]): readonly string[] {
  if (names.includes('')) throw new Fault('the list of groups is malformed');
  const added = [...new Set(names)].filter((name) => !groups.has(name));
  for (const name of added) groups.add(name);
  if (groups.size > GROUPS_MAX) throw new Fault(`the user is in more than ${GROUPS_MAX} groups`);
  return added;
}

function isTransient(reply: HttpReply): boolean {
  if (reply.status !== 403) return isTransientStatus(reply.status);
  return itemsAt(documentIfAny(reply), 'error', 'errors').some((one) =>
    THROTTLED.includes(textAt(one, 'reason')),
  );
}
