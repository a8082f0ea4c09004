/**
 * Put-back for OIDC providers: reapplies the writes to providers, clients, scopes and assignments that a failover lost. A client
 * is put back with its ID and secret, and only if its signing key exists.
 */

import {
  copyRows,
  grantingRows,
  type LostRows,
  type LostRule,
  namedRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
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
 * Builds the rule for entries whose lists grant access. A lost write counts as taking access away (`[{}]`, the whole write)
 * unless it only added items to this cluster's entry. A built-in entry counts as present, so the first change of the provider
 * `default` can take access away too.
 */
function listingRows<T extends object>(kind: string, table: Table<T>): PutBack {
  return {
    ...namedRows(kind, table.prefix, `oidc/${kind}/`),
    async restrictions({ tx }, rows) {
      const [key, stored] = onlyRow(rows);
      const here = await table.get(tx, key.slice(table.prefix.length));
      return here === undefined || (stored && onlyAdds(here, parseJsonEntry(stored))) ? [] : [{}];
    },
  };
}

function onlyAdds(before: object, after: Readonly<Record<string, unknown>>): boolean {
  return Object.entries(before).every(([name, old]) => {
    const now = after[name];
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
