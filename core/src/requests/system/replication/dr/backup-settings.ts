/** The handlers that backup/config and Vault's snapshot-auto/config share. */

import { backupNames, readSettings } from '../../../../backup/rows.ts';
import { type GivenSettings, type Settings, settingsResponse } from '../../../../backup/settings.ts';
import { notFound } from '../../../../base/refusal.ts';
import { listResponse } from '../../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { DURABILITY_HEADER } from '../../../kernel/durability/await-secondaries.ts';

type Call = {
  readonly core: Core;
  readonly tx: Tx;
  readonly fields: GivenSettings & { readonly name: string };
};
type Handlers = Record<'read' | 'update' | 'delete', (call: Call) => Promise<Response>>;

export async function listBackups({ tx }: { readonly tx: Tx }): Promise<Response> {
  return listResponse(await backupNames(tx));
}

/** Returns the read, update and delete handlers for one backup configuration. `defaults` fill the fields that a request omits. */
export function settingsHandlers(defaults: Settings): Handlers {
  return {
    async read({ tx, fields }) {
      const settings = await readSettings(tx, fields.name);
      if (settings === undefined) throw notFound();
      return { data: settingsResponse(settings) };
    },
    async update({ core, fields }) {
      const warnings = await core.backups.configure(fields.name, fields, defaults);
      return confirmed(core, warnings.length === 0 ? NO_CONTENT : { status: 200, warnings });
    },
    async delete({ core, fields }) {
      await core.backups.remove(fields.name);
      return confirmed(core, NO_CONTENT);
    },
  };
}

/** These handlers commit outside the request's transaction, so the pipeline does not wait for the DR secondaries. */
async function confirmed({ replication }: Core, response: Response): Promise<Response> {
  const durability = await replication.guard.confirmSetting();
  return durability === undefined ? response : { ...response, headers: { [DURABILITY_HEADER]: durability } };
}
