/** Ends a drill with the results of the operator, or cancels it. */
import { sysDrillFinish } from '@holdfast/api/endpoints/sys-drill';
import { parseResults } from '../../../../../backup/drill/checks.ts';
import { NO_CONTENT } from '../../../../../model/logical/request.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const drillFinishRoute = systemRoute(sysDrillFinish, {
  update: async ({ core, fields }) => {
    await core.drills.finish(fields.id, parseResults(fields.results));
    return NO_CONTENT;
  },
});
