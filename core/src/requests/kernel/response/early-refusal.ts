/** Writes the audit lines of a request that is refused before its regular steps run, for example by a rate limit. */
import type { AuditRecord } from '../../../model/audit/broker.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';
import { enterNamespace, enterWithoutStorage } from '../namespaces/enter.ts';

/** Never rejects: the request is refused either way. */
export async function auditEarlyRefusal(
  { env, audit }: Pick<Core, 'env' | 'audit'>,
  store: Pick<Store, 'read'>,
  request: Request,
  { errors, status }: Required<Pick<AuditRecord, 'errors' | 'status'>>,
): Promise<void> {
  try {
    const entered = enterWithoutStorage(request) ?? (await store.read((tx) => enterNamespace(tx, request)));
    const record = { request: entered.request, caller: undefined, mount: undefined };
    await audit.refusal({ ...record, errors, status }, request.handedOver?.isAudited === true);
  } catch (failure) {
    env.log.write('warn', 'no audit device logged a refused request', { reason: String(failure) });
  }
}
