/** sys/import/mfa-method. */
import { sysImportMfaMethod } from '@holdfast/api/endpoints/sys-import';
import { writeMethod } from '../../engines/identity/mfa/method.ts';
import { systemRoute } from '../../kernel/core.ts';
import { NO_CONTENT } from '../../logical/request.ts';
import { uuidOf } from './given.ts';

export const mfaMethodRoute = systemRoute(sysImportMfaMethod, {
  async update(call) {
    await writeMethod(call, uuidOf(call.fields.id), call.fields);
    return NO_CONTENT;
  },
});
