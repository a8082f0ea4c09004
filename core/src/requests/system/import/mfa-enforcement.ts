/** sys/import/mfa-enforcement: imports a login MFA enforcement from another server, with its ID. */
import { sysImportMfaEnforcement } from '@holdfast/api/endpoints/sys-import';
import { writeEnforcement } from '../../../backends/engines/identity/mfa/enforcement.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { badRequest } from '../../../base/refusal.ts';
import { systemRoute } from '../../kernel/core.ts';
import { uuidOf } from './given.ts';

export const mfaEnforcementRoute = systemRoute(sysImportMfaEnforcement, {
  async update(call) {
    if (!isIdentifier(call.fields.name)) throw badRequest('an enforcement cannot have this name');
    return writeEnforcement(call, uuidOf(call.fields.id));
  },
});
