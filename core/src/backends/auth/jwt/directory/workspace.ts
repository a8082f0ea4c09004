/** The groups and custom schemas of a user of Google Workspace, from the Directory API. */
import { isObject } from '@holdfast/api/values';
import { assert } from '../../../../base/assert.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { FetchContext } from '../../jose/fetch.ts';
import type { Claims } from '../../jose/signed-token.ts';
import { encodeForm } from '../oidc/address.ts';
import type { Workspace } from '../provider.ts';
import { withGoogleToken } from './google-token.ts';
import { addGroups, authorized, call, type GroupPages, groupPages } from './pages.ts';

const DIRECTORY = 'https://admin.googleapis.com/admin/directory/v1';
/** The maximum concurrent calls of one login. Google limits concurrent requests for the whole Workspace account. */
const CALLS_MAX = 4;

/**
 * Returns the email addresses of the user's groups. As in Vault, a group has the depth at which a depth-first search, page by
 * page, first finds it. The shortest path would reach further groups, and so widen access after a migration.
 */
export function workspaceGroups(
  external: FetchContext,
  workspace: Workspace,
  user: string,
): Promise<readonly string[]> {
  return withGoogleToken(external, workspace, async (token) => {
    const groups = new Set<string>();
    async function climb(members: readonly string[], depth: number): Promise<void> {
      for (let at = 0; depth <= workspace.depthMax && at < members.length; at += CALLS_MAX) {
        const lists = members
          .slice(at, at + CALLS_MAX)
          .map((member) => parentsOf(external, token, workspace, member));
        for (const page of (await Promise.all(lists)).flat()) await climb(addGroups(groups, page), depth + 1);
      }
    }
    await climb([user], 0);
    return [...groups];
  });
}

/** One claim for each schema in which the user has values. */
export async function workspaceClaims(
  external: FetchContext,
  workspace: Workspace,
  user: string,
): Promise<Claims> {
  const query = encodeForm({
    projection: 'custom',
    customFieldMask: workspace.schemas,
    fields: 'customSchemas',
  });
  const url = `${DIRECTORY}/users/${encodeURIComponent(user)}?${query}`;
  const { customSchemas = {} } = await withGoogleToken(external, workspace, (token) =>
    call(external, authorized(token, url)),
  );
  if (isObject(customSchemas) && Object.values(customSchemas).every(isObject)) return customSchemas;
  throw new Fault('the custom schemas are malformed');
}

function parentsOf(
  external: FetchContext,
  token: string,
  { domain }: Workspace,
  userKey: string,
): Promise<GroupPages> {
  assert(userKey !== '', 'without a member, Google lists every group of the domain');
  return groupPages('email', async (pageToken) => {
    const query = encodeForm({ userKey, domain, pageToken, fields: 'nextPageToken,groups(email)' });
    // Google omits an empty list.
    const { groups = [], nextPageToken } = await call(
      external,
      authorized(token, `${DIRECTORY}/groups?${query}`),
    );
    return { items: groups, next: nextPageToken };
  });
}
