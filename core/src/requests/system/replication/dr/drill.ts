/** The endpoints of drills. */
import {
  sysDrillFinish,
  sysDrillRecord,
  sysDrillRequest,
  sysDrillStart,
  sysDrillStatus,
  sysDrillVerify,
} from '@holdfast/api/endpoints/sys-drill';
import { parseChecks, parseResults } from '../../../../backup/drill/checks.ts';
import { fromBase64, toBase64 } from '../../../../base/bytes.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { systemRoute } from '../../../kernel/core.ts';

export const drillRoutes = [
  systemRoute(sysDrillFinish, {
    update: async ({ core, fields }) => {
      await core.drills.finish(fields.id, parseResults(fields.results));
      return NO_CONTENT;
    },
  }),
  systemRoute(sysDrillRecord, {
    read: async ({ core, fields }) => {
      const data = await core.replication.reports.find(fields.id);
      if (data === undefined) throw new Refusal(404, 'this cluster has no record of a drill with this id');
      return { data };
    },
  }),
  systemRoute(sysDrillRequest, {
    update: async ({ core, fields, request }) => {
      const { id, method, target, headers = {} } = fields;
      const body = fromBase64(fields.body);
      if (body === undefined) throw badRequest('body must be base64');
      const answer = await core.drills.send(id, { method, target, headers, body }, request);
      return { data: { status: answer.status, headers: answer.headers, body: toBase64(answer.body) } };
    },
  }),
  systemRoute(sysDrillStart, {
    update: async ({ core, fields, request }) => {
      const options = {
        checks: parseChecks(fields.checks),
        token: fields.token,
        holdMs: fields.hold ?? 0,
        from: request,
      };
      return { data: { id: core.drills.start(options) } };
    },
  }),
  systemRoute(sysDrillStatus, {
    read: async ({ core }) => ({ data: await core.drills.status() }),
  }),
  systemRoute(sysDrillVerify, {
    update: async ({ core, fields }) => ({
      data: { valid: await core.replication.reports.store.isSigned(fields.record, fields.signature) },
    }),
  }),
];
