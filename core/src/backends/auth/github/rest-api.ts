/**
 * Calls to GitHub's REST API. Each throws Fault with a reason that may be shown. A list is complete or fails: a missing team
 * may be the one whose policy denies something.
 */
import { objectOf } from '@holdfast/api/values';
import { type Bytes, tryText } from '../../../base/bytes.ts';
import { tryParseJson } from '../../../base/json.ts';
import { Fault } from '../../../base/refusal.ts';
import { type FetchContext, fetchWithRetries } from '../jose/fetch.ts';

/** `baseUrl` ends in a slash, or is empty for github.com. `token` is secret; empty for an anonymous call. */
export type Client = { readonly external: FetchContext; readonly baseUrl: string; readonly token: string };

export type Account = { readonly id: number; readonly login: string };
export type Team = { readonly name: string; readonly slug: string; readonly organizationId: number };

/** GitHub does not know the token, or no longer. */
export class BadCredentials extends Fault {}

const PUBLIC_API = 'https://api.github.com/';
/** Each page has 100 entries, GitHub's maximum. */
const PAGES_MAX = 50;
const MESSAGE_LENGTH_MAX = 200;

export async function getOrganization(client: Client, name: string): Promise<Account> {
  return accountOf((await get(client, `orgs/${encodeURIComponent(name)}`)).document);
}

/** The owner of the token. */
export async function getUser(client: Client): Promise<Account> {
  return accountOf((await get(client, 'user')).document);
}

export function listOrganizations(client: Client): Promise<readonly Account[]> {
  return list(client, 'user/orgs', accountOf);
}

/** Lists the user's teams in all organizations. */
export function listTeams(client: Client): Promise<readonly Team[]> {
  return list(client, 'user/teams', teamOf);
}

async function list<T>(client: Client, path: string, parse: (item: unknown) => T): Promise<readonly T[]> {
  const items: T[] = [];
  // The URL of the next page is built here, so that the token is never sent to a URL from a header.
  for (let page = 1; page <= PAGES_MAX; page++) {
    const query = `${page === 1 ? '' : `page=${page}&`}per_page=100`;
    const { document = [], hasNext } = await get(client, `${path}?${query}`);
    if (!Array.isArray(document)) throw new Fault(`the response of GitHub for ${path} is not a list`);
    for (const item of document) items.push(parse(item));
    if (!hasNext) return items;
  }
  throw new Fault(`the response of GitHub for ${path} has more than ${PAGES_MAX} pages`);
}

async function get({ external, baseUrl, token }: Client, path: string) {
  const url = (baseUrl || PUBLIC_API) + path;
  const headers = {
    accept: 'application/vnd.github.v3+json',
    ...(token !== '' && { authorization: `Bearer ${token}` }),
  };
  const reply = await fetchWithRetries(external, { method: 'GET', url, headers });
  const document = documentIn(reply.body);
  if (reply.status === 200)
    return { document, hasNext: /;\s*rel="?next\b/.test(reply.headers['link'] ?? '') };
  const { message } = objectOf(document);
  const safeMessage =
    typeof message === 'string' && (token === '' || !message.includes(token)) ? message : '';
  const reason = `GET ${url}: ${reply.status} ${safeMessage.slice(0, MESSAGE_LENGTH_MAX)}`.trim();
  throw reply.status === 401 ? new BadCredentials(reason) : new Fault(reason);
}

/**
 * Parses a response body. Returns undefined if it is empty, which Vault treats as an empty list, and null if it is not JSON. A
 * page of teams repeats the whole organization in each team, and may have more fields than the request parser allows.
 */
function documentIn(body: Bytes): unknown {
  return body.length === 0 ? undefined : (tryParseJson(tryText(body) ?? '') ?? null);
}

function accountOf(item: unknown): Account {
  const { id, login } = objectOf(item);
  if (isId(id) && isName(login)) return { id, login };
  throw new Fault('the response of GitHub lacks the ID or the name of an account');
}

function teamOf(item: unknown): Team {
  const { name, slug, organization } = objectOf(item);
  const { id: organizationId } = objectOf(organization);
  if (isName(name) && isName(slug) && isId(organizationId)) return { name, slug, organizationId };
  throw new Fault('the response of GitHub lacks the name, the slug or the organization of a team');
}

function isId(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) > 0;
}

function isName(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}
