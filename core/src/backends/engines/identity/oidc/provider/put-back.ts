/**
 * Put-back for OIDC providers: reapplies the writes to providers, clients, scopes and assignments that a failover lost. A client
 * is put back with its ID and secret, and only if its signing key exists.
 */

import {
  copyingBy,
  grantingRows,
  type LostRows,
  type LostRule,
  lostDocument,
  NARROWS,
  nameBelow,
  namedRows,
  type PutBack,
  type PutBackContext,
  RESTRICTS,
  REVOKES,
} from '../../../../../model/logical/lost-writes.ts';
import { mustHavePairs } from '../put-back.ts';
import {
  assignments,
  type Client,
  clients,
  providers,
  replaceClient,
  scopes,
  type Table,
} from './entries.ts';

/** The put-back rules, one for each kind of entry. */
export const providerPutBack: readonly LostRule[] = [
  listingRows('provider', providers),
  { ...listingRows('client', clients), plan: copyingBy(storeClient) },
  listingRows('assignment', assignments),
  grantingRows('scope', scopes.prefix, 'oidc/scope/'),
];

/**
 * Builds the rule for entries whose lists grant access. A lost write counts as taking access away
 * unless it only added items to this cluster's entry. A built-in entry counts as present, so the first change of the provider
 * `default` can take access away too.
 */
function listingRows<T extends object>(kind: string, table: Table<T>): PutBack {
  return {
    ...namedRows(kind, table.prefix, `oidc/${kind}/`),
    async restrictions({ tx }, rows) {
      const [lost, here] = [lostDocument<T>(rows), await table.get(tx, nameBelow(table.prefix, rows))];
      if (here === undefined || (lost && onlyAdds(here, lost))) return [];
      if (lost === undefined) return [kind === 'client' ? REVOKES : RESTRICTS];
      return [onlyAdds(lost, here) ? NARROWS : RESTRICTS];
    },
  };
}

function onlyAdds(before: object, after: object): boolean {
  return Object.entries(before).every(([name, old]) => {
    const now: unknown = Reflect.get(after, name);
    if (!Array.isArray(old) || !Array.isArray(now)) return old === now;
    const items = new Set(now);
    return (name === 'allowedClientIds' && items.has('*')) || old.every((item) => items.has(item));
  });
}

async function storeClient({ tx }: PutBackContext, rows: LostRows): Promise<void> {
  const lost = lostDocument<Client>(rows);
  if (lost !== undefined) await mustHavePairs(tx, lost.key);
  await replaceClient(tx, nameBelow(clients.prefix, rows), lost);
}
