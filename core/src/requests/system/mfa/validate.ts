import { sysMfaValidate } from '@holdfast/api/endpoints/identity-mfa';
import { completeLogin } from '../../../backends/engines/identity/mfa/login.ts';
import { systemRoute } from '../../kernel/core.ts';

export const mfaValidateRoute = systemRoute(sysMfaValidate, {
  update: (call) => completeLogin(call, call.fields.mfa_request_id, call.fields.mfa_payload ?? {}),
});
