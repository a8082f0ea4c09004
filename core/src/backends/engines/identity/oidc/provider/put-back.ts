/**
 * Put-back for OIDC providers: reapplies the writes to providers, clients, scopes and assignments that a failover lost. A client
 * is put back with its ID and secret, and only if its signing key exists.
 */

import {
  copyRows,
  grantingRows,
  type LostRows,
  type LostRule,
  NARROWS,
  namedRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  REVOKES,
} from '../../../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../../../storage/barrier/json-entry.ts';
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
  { ...listingRows('client', clients), plan: planClient },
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
      const [key, stored] = onlyRow(rows);
      const here = await table.get(tx, key.slice(table.prefix.length));
      const lost = stored && parseJsonEntry<T>(stored);
      if (here === undefined || (lost && onlyAdds(here, lost))) return [];
      if (lost === undefined) return [kind === 'client' ? REVOKES : {}];
      return [onlyAdds(lost, here) ? NARROWS : {}];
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

async function planClient(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const [key, stored] = onlyRow(rows);
  const lost = stored && parseJsonEntry<Client>(stored);
  return {
    ...(await copyRows(at, rows)),
    async apply() {
      if (lost !== undefined) await mustHavePairs(at.tx, lost.key);
      await replaceClient(at.tx, key.slice(clients.prefix.length), lost);
    },
  };
}
