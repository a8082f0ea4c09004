/** The second phase of a login with MFA, for `login` and `write`. */
import type { Client } from '../../client/client.ts';
import type { Secret } from '../../client/secret.ts';
import type { BaseCall } from '../../command.ts';
import { Failure, RequestError } from '../../failure.ts';
import { askHidden } from '../../input/hidden.ts';
import { isList, isMap, mapOf, type TreeMap, textOf } from '../../output/tree.ts';
import { wrap } from '../../output/wrap.ts';

const MFA_VALIDATION_NOTICE =
  'A login request was issued that is subject to MFA validation. Please make sure to validate the login by sending another request to sys/mfa/validate endpoint.';

export function awaitsMfa(secret: Secret | undefined): boolean {
  return isMap(secret?.auth?.mfaRequirement);
}

/**
 * Completes a login that needs MFA. As in Vault, a user at a terminal is prompted when there is only one method. Otherwise
 * `response` is returned, and still awaits MFA. Throws Failure 2 when the server rejects the passcode.
 */
export async function completeMfa(call: BaseCall, client: Client, response: Secret): Promise<Secret> {
  const requirement = mapOf(response.auth?.mfaRequirement);
  const method = onlyMethod(requirement);
  if (method === undefined || call.nonInteractive || !call.host.stdin.isTerminal) {
    call.terminal.warn(`${wrap(MFA_VALIDATION_NOTICE)}\n`);
    return response;
  }
  call.terminal.warn('Initiating Interactive MFA Validation...');
  const [mfa_request_id, id] = [textOf(requirement.get('mfa_request_id')), textOf(method.get('id'))];
  try {
    if (method.get('self_enrollment_enabled') === true) {
      const body = { mfa_request_id, mfa_method_id: id };
      const enrolled = await client.write('identity/mfa/method/totp/self-enroll', body, 'POST');
      call.terminal.warn(
        `Add this URL to your authenticator app:\n\n  ${textOf(enrolled?.data?.get('url'))}\n`,
      );
    }
    const mfa_payload = { [id]: [await passcodeFor(call, method)] };
    const validated = await client.write('sys/mfa/validate', { mfa_request_id, mfa_payload }, 'POST');
    if (validated === undefined) throw new Failure(2, 'The MFA validation returned no token.');
    return validated;
  } catch (error) {
    throw error instanceof RequestError ? new Failure(2, error.message) : error;
  }
}

/** Returns the MFA method if all enforcements name the same single one. One passcode then satisfies them all. */
function onlyMethod(requirement: TreeMap): TreeMap | undefined {
  const methods = [...mapOf(requirement.get('mfa_constraints')).values()].flatMap((constraint) => {
    const any = mapOf(constraint).get('any');
    return isList(any) ? any.map(mapOf) : [];
  });
  return new Set(methods.map((method) => method.get('id'))).size === 1 ? methods[0] : undefined;
}

/**
 * Prompts for the passcode. The prompt goes to stderr, so that `$(… -token-only)` gets the token alone. A push method, which a
 * Vault server may have, needs no passcode.
 */
async function passcodeFor(call: BaseCall, method: TreeMap): Promise<string> {
  if (method.get('uses_passcode') !== true) {
    call.terminal.warn('Confirm the login in your authenticator app.');
    return '';
  }
  return askHidden(call.host, {
    text: `Enter the passphrase for methodID "${textOf(method.get('id'))}" of type "${textOf(method.get('type'))}": `,
    to: 'stderr',
    what: 'the passcode',
    instead: 'Give it with -mfa=METHOD:PASSCODE.',
  });
}
