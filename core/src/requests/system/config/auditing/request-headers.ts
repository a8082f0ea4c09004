/** sys/config/auditing/request-headers and …/{header}. */
import {
  sysConfigAuditingRequestHeader,
  sysConfigAuditingRequestHeaders,
} from '@holdfast/api/endpoints/sys-audit';
import { badRequest } from '../../../../base/refusal.ts';
import { getAuditedHeaders, setAuditedHeader } from '../../../../model/audit/headers.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { systemRoute } from '../../../kernel/core.ts';

export const configAuditingRequestHeadersRoute = systemRoute(sysConfigAuditingRequestHeaders, {
  read: async ({ tx }) => ({ data: { headers: await getAuditedHeaders(tx) }, topLevel: true }),
});

export const configAuditingRequestHeaderRoute = systemRoute(sysConfigAuditingRequestHeader, {
  read: async ({ tx, fields }) => {
    const headers = await getAuditedHeaders(tx);
    const name = fields.header.toLowerCase();
    if (!Object.hasOwn(headers, name)) throw badRequest('Could not find header in config');
    return { data: { [fields.header]: headers[name] }, topLevel: true };
  },
  update: async ({ tx, fields }) => {
    await setAuditedHeader(tx, fields.header, { hmac: fields.hmac });
    return NO_CONTENT;
  },
  delete: async ({ tx, fields }) => {
    await setAuditedHeader(tx, fields.header, undefined);
    return NO_CONTENT;
  },
});
