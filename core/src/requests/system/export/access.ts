/** The checks that the sys/export endpoints share. */
import { badRequest, deniedByPolicy } from '../../../base/refusal.ts';
import type { SystemContext } from '../../kernel/core.ts';
import type { ExportControl } from '../../kernel/exports.ts';

/** The ID of the caller's token. Refusal 403 unless it is a root token, whatever policies grant. */
export function requireRootTokenId({ caller }: Pick<SystemContext, 'caller'>): string {
  if (caller === undefined || !caller.token.policies.includes('root'))
    throw deniedByPolicy('an export needs a root token, and no other policy grants it');
  return caller.token.id;
}

/** Returns this server's export controller. Throws Refusal 400 on an isolated copy, which has none. */
export function requireExportControl({ core: { exports } }: Pick<SystemContext, 'core'>): ExportControl {
  if (exports === undefined) throw badRequest('this server is an isolated copy: it exports nothing');
  return exports;
}
