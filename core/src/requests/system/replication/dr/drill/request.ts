/** Passes a request to the copy of a drill. */
import { sysDrillRequest } from '@holdfast/api/endpoints/sys-drill';
import { fromBase64, toBase64 } from '../../../../../base/bytes.ts';
import { badRequest } from '../../../../../base/refusal.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const drillRequestRoute = systemRoute(sysDrillRequest, {
  update: async ({ core, fields, request }) => {
    const { id, method, target, headers = {} } = fields;
    const body = fromBase64(fields.body);
    if (body === undefined) throw badRequest('body must be base64');
    const answer = await core.drills.ask(id, { method, target, headers, body }, request);
    return { data: { status: answer.status, headers: answer.headers, body: toBase64(answer.body) } };
  },
});
