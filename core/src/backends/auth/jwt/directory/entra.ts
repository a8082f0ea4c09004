/** The groups of a user of Entra ID, from Microsoft Graph with that user's access token. */
import { textAt } from '../../../../base/parsed.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { FetchContext } from '../../jose/fetch.ts';
import type { Claims } from '../../jose/signed-token.ts';
import { isConfidential, parseAddress } from '../oidc/address.ts';
import { authorized, call, groupPages, Rejected } from './pages.ts';

export type AccessToken = {
  /** Secret. Empty when the login has none. */
  readonly token: string;
  /** Where it came from. The issuer sends it together with the ID token; a client may send anyone's. */
  readonly from: 'issuer' | 'client';
};

type Graph = (url: string, body?: Json) => Promise<Json>;

const GRAPH = 'https://graph.microsoft.com/v1.0';
const GRAPH_US = 'https://graph.microsoft.us/v1.0';
/** Tokens still name the retired Azure AD Graph. */
const SUCCESSORS: ReadonlyMap<string, string> = new Map([
  ['https://graph.windows.net', GRAPH],
  ['https://graph.microsoftazure.us', GRAPH_US],
]);
const ABOUT_TOKEN_OWNER = /^.*?[^/]\/me(?=\/)/i;
const MEMBER_OBJECTS = /\/getMemberObjects(?:\?.*)?$/;

/**
 * Fetches a user's groups. `source` is the endpoint of a distributed claim; without one, Graph is queried for the owner of the
 * access token.
 */
export async function entraGroups(
  external: FetchContext,
  claims: Claims,
  source: string,
  { token, from }: AccessToken,
  caPem: string,
): Promise<readonly string[]> {
  if (token === '') {
    const remedy = from === 'client' ? 'send distributed_claim_access_token' : 'use the response type "code"';
    throw new Fault(`Microsoft Graph needs an access token for fetch_groups or a groups overage: ${remedy}`);
  }
  if (/[^ -~]/.test(token)) throw new Fault('the access token is malformed');
  const graph: Graph = (url, body) => call(external, { ...authorized(token, url, body), caPem });
  const me = `${textAt(claims, 'iss').startsWith('https://login.microsoftonline.us/') ? GRAPH_US : GRAPH}/me`;
  const url = source === '' ? `${me}/getMemberObjects` : endpointOf(source);
  const [owner] = ABOUT_TOKEN_OWNER.exec(url) ?? [];
  if (owner !== undefined && from === 'client') await checkOwner(graph, owner, claims);
  try {
    return await listGroupIds(graph, url, { securityEnabledOnly: false });
  } catch (failure) {
    const isTooLong = failure instanceof Rejected && failure.code === 'Directory_ResultSizeLimitExceeded';
    if (!isTooLong || !MEMBER_OBJECTS.test(url)) throw failure;
    return listGroupIds(graph, url.replace(MEMBER_OBJECTS, '/transitiveMemberOf?$select=id&$top=999'));
  }
}

/** Checks that the access token belongs to the user. With another user's, the login would get that user's groups. */
async function checkOwner(graph: Graph, me: string, claims: Claims): Promise<void> {
  const oid = textAt(claims, 'oid');
  if (oid === '')
    throw new Fault('the JWT has no oid claim to match the access token with: request the scope "profile"');
  if (textAt(await graph(`${me}?$select=id`), 'id') !== oid)
    throw new Fault('distributed_claim_access_token belongs to another user than the JWT');
}

function endpointOf(source: string): string {
  const address = parseAddress(source);
  if (address === undefined || !isConfidential(address))
    throw new Fault('the claim source is not an https URL');
  const successor = SUCCESSORS.get(address.origin);
  return successor === undefined ? address.href : successor + address.pathname;
}

/** Fetches all pages of a list of group IDs. */
async function listGroupIds(graph: Graph, url: string, body?: Json): Promise<readonly string[]> {
  const pages = await groupPages('id', async (link) => {
    if (link !== '' && parseAddress(link)?.origin !== parseAddress(url)?.origin)
      throw new Fault('the next page is on another server, to which the access token is not sent');
    const page = await (link === '' ? graph(url, body) : graph(link));
    return { items: page['value'], next: page['@odata.nextLink'] ?? page['odata.nextLink'] };
  });
  return pages.flat();
}
