/** The request steps that enforce login MFA (engines/identity/mfa). A `Pass` is the state of one request. */

import { admitLogin } from '../../../backends/engines/identity/mfa/login.ts';
import { assert } from '../../../base/assert.ts';
import { entityOfLogin } from '../../../model/identity/login.ts';
import { boundToAddress, loginOf } from '../../../model/logical/grant.ts';
import type { Pass } from './pass.ts';

/**
 * Finds the entity of a login, then admits it, or replaces its response with an MFA requirement. `grantToken` takes only an
 * admitted login.
 */
export async function requireMfa(pass: Pass): Promise<void> {
  const { core, request, response, tx, identityChanged } = pass;
  // sys/mfa/validate has already admitted its login.
  if (response?.grant === undefined || response.admitted !== undefined) return;
  assert(tx !== undefined, 'a login is admitted in a transaction');
  // The second factor may come from another address.
  const grant = boundToAddress(response.grant, request.remoteAddress);
  const { mount } = pass.target;
  const call = { tx, env: core.env, identityChanged, attempts: pass };
  const who = mount.local && core.config.disableLocalEntities ? undefined : loginOf(grant, mount);
  const identity = who && (await entityOfLogin(call, who, mount.local));
  const login = { mount, path: request.path, identity };
  pass.response = await admitLogin(call, login, { ...response, grant }, request.mfa);
  pass.warnings.push(...(pass.response.warnings ?? []).filter((warning) => !pass.warnings.includes(warning)));
}

/** Refuses a wrong passcode after the commit, so that the failed attempt is counted. */
export function refuseCommitted({ response }: Pass): void {
  if (response?.refusal !== undefined) throw response.refusal;
}
