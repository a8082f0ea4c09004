/** Calls to Microsoft Graph and Google's APIs. A list is complete or a Fault, because a missing group may hold a `deny`. */
import { isTransientStatus } from '@holdfast/api/retry';
import { isObject } from '@holdfast/api/values';
import { JSON_FREE_FORM_LIMITS } from '../../../../base/json.ts';
import { Outage } from '../../../../base/outage.ts';
import type { HttpReply, OutboundRequest } from '../../../../base/outside.ts';
import { itemsAt, textAt } from '../../../../base/parsed.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { ANSWER_MS_MAX, type Asking, answerOf, documentIfAny } from '../../jose/answer.ts';
import { parseAddress } from '../oidc/address.ts';

/** As the service sent them. The last page has no `next`. */
type Page = { readonly items: unknown; readonly next: unknown };

export type GroupPages = readonly (readonly string[])[];

/** A final answer of the service. */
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

/** The JSON object of a 200. Throws Outage when throttling outlasts the retries, and otherwise Fault. */
export async function call(external: Asking, question: OutboundRequest): Promise<Json> {
  const reply = await answerOf(external, { ...question, followsNoRedirect: true }, ANSWER_MS_MAX, mayPass);
  const body = reply.body.length === 0 ? undefined : documentIfAny(reply, LIMITS);
  if (reply.status === 200 && isObject(body) && body['error'] === undefined) return body;
  const code = textAt(body, 'error', 'code') || textAt(body, 'error');
  const words = textAt(body, 'error', 'message') || textAt(body, 'error_description');
  const outcome = reply.status === 200 ? 'a malformed response' : `status ${reply.status}`;
  const message = [`${parseAddress(question.url)?.hostname} returned ${outcome}`, code, words]
    .filter((part) => part !== '')
    .join(': ')
    .slice(0, REASON_CHARACTERS_MAX);
  throw mayPass(reply) ? new Outage(message) : new Rejected(message, reply.status, code);
}

/** A GET with an access token, or with `body` a POST. */
export function authorized(token: string, url: string, body?: Json): OutboundRequest {
  const authorization = `Bearer ${token}`;
  if (body === undefined) return { method: 'GET', url, headers: { authorization } };
  const headers = { authorization, 'content-type': 'application/json' };
  return { method: 'POST', url, headers, body: JSON.stringify(body) };
}

/** The groups that each page adds. An item is a name, or has it in `field`. The first page has the cursor ''. */
export async function groupPages(
  field: string,
  pageAt: (cursor: string) => Promise<Page>,
): Promise<GroupPages> {
  const pages: (readonly string[])[] = [];
  const groups = new Set<string>();
  const cursors = new Set<string>();
  for (let cursor = ''; cursors.size < PAGES_MAX && !cursors.has(cursor); ) {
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

/** Gives those that are new. */
export function addGroups(groups: Set<string>, names: readonly string[]): readonly string[] {
  if (names.includes('')) throw new Fault('the list of groups is malformed');
  const added = [...new Set(names)].filter((name) => !groups.has(name));
  for (const name of added) groups.add(name);
  if (groups.size > GROUPS_MAX) throw new Fault(`the user is in more than ${GROUPS_MAX} groups`);
  return added;
}

function mayPass(reply: HttpReply): boolean {
  if (reply.status !== 403) return isTransientStatus(reply.status);
  return itemsAt(documentIfAny(reply), 'error', 'errors').some((one) =>
    THROTTLED.includes(textAt(one, 'reason')),
  );
}
