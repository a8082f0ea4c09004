/** sys/import/mfa-method: imports a login MFA method from another server, with its ID. */
import { sysImportMfaMethod } from '@holdfast/api/endpoints/sys-import';
import { writeMethod } from '../../../backends/engines/identity/mfa/method.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { uuidOf } from './given.ts';

export const mfaMethodRoute = systemRoute(sysImportMfaMethod, {
  async update(call) {
    await writeMethod(call, uuidOf(call.fields.id), call.fields);
    return NO_CONTENT;
  },
});
