/** <mount>/delete/<path>, undelete/<path> and destroy/<path>. Only destroy removes the data of the versions. */

import { kvV2Delete, kvV2Destroy, kvV2Undelete } from '@holdfast/api/endpoints/kv-v2';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { endedItem, nothingEndedWarning } from '../../../model/logical/ended.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import { type History, withDeleted, withDestroyed, withUndeleted } from './history.ts';
import { rootWarning } from './invalid-path.ts';
import type { VersionOperation } from './last-change.ts';
import { parseVersions } from './numbers.ts';
import { dropVersions, loadHistoryToChange, storeHistory } from './secrets.ts';
import { loadSettings } from './settings.ts';

type Call = Context<typeof kvV2Delete | typeof kvV2Undelete | typeof kvV2Destroy>;
type Change = (call: Call, history: History, numbers: readonly number[]) => Promise<History>;

export const kvV2VersionRoutes: readonly Route[] = [
  route(kvV2Delete, {
    update: versionsHandler('delete', 'No version number provided', async ({ env }, history, numbers) =>
      withDeleted(history, numbers, env.clock.now()),
    ),
  }),
  route(kvV2Undelete, {
    update: versionsHandler(
      'undelete',
      'No version number provided',
      async ({ view, env }, history, numbers) =>
        withUndeleted(history, await loadSettings(view), numbers, env.clock.now()),
    ),
  }),
  route(kvV2Destroy, {
    update: versionsHandler('destroy', 'no version number provided', async (call, history, numbers) => {
      const stored = numbers.filter((number) => history.versions[number] !== undefined);
      dropVersions(call, call.fields.path, stored);
      return withDestroyed(history, numbers);
    }),
  }),
];

/**
 * Builds the handler of one operation on versions. `missing` is Vault's error for a request that names none. A delete or destroy
 * is recorded (`markEnded`) even for an unknown secret, which a failover may have lost, so that a put-back does not revive it.
 */
function versionsHandler(
  operation: VersionOperation,
  missing: string,
  change: Change,
): (call: Call) => Promise<Response> {
  return async (call) => {
    const { fields, request } = call;
    if (fields.path === '') return rootWarning(request);
    const numbers = parseVersions(fields.versions, missing);
    if (operation !== 'undelete') await call.markEnded(endedItem(call.mount, `data/${fields.path}`));
    const history = await loadHistoryToChange(call, fields.path);
    const warnings = (kind: string) => (operation === 'undelete' ? [] : [nothingEndedWarning(kind)]);
    if (history === undefined) return warned(warnings('secret'));
    const versions = [...new Set(numbers.filter((number) => history.versions[number] !== undefined))];
    storeHistory(call, fields.path, await change(call, history, numbers), { operation, versions });
    return versions.length === 0 ? warned(warnings('version')) : NO_CONTENT;
  };
}
