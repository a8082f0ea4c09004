/** The warning before a restore on a server that is not upgraded yet, and so does not do what the help says. */
import { isBeforeCopies, OLDER_RESTORE_TEXT } from '@holdfast/api/conditions/released';
import type { ReportList } from '@holdfast/api/report';
import type { Client } from '../../client/client.ts';
import type { BaseCall } from '../../command.ts';
import { wrap } from '../../output/wrap.ts';
import { requestDr } from './dr/responses.ts';

/** The active node lists the reports, and spends no use of the token. Vault has none, and the restore reports any other error. */
export async function warnOfOlderRestore({ terminal }: BaseCall, client: Client): Promise<void> {
  if (client.settings.generate !== undefined) return;
  const list = await requestDr<ReportList>(client.forPreflight(), 'reports').catch(() => undefined);
  if (list && isBeforeCopies(list)) terminal.warn(wrap(`WARNING! ${OLDER_RESTORE_TEXT}`));
}
