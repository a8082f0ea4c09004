/**
 * auth/<mount>/login.
 *
 * The signature is verified before the login's transaction, and the claims are compared with the role inside it. If the
 * configuration changed in between, the result for the old keys is not used.
 */

import { jwtLogin } from '@holdfast/api/endpoints/jwt';
import { pastedText } from '@holdfast/api/text';
import { sameJson } from '../../../base/json.ts';
import { Outage, statusForFailure } from '../../../base/outage.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import { type Context, type RoleCall, route, withRole } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { signatureError } from '../jose/key-set.ts';
import { audiencesOf, registeredClaimsError } from '../jose/registered-claims.ts';
import { ALGORITHMS, isSignedBy, readToken, type SignedToken } from '../jose/signed-token.ts';
import { staticKeys } from '../jose/static-keys.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type Config, getConfig, keySourceOf } from './config.ts';
import { type Fetched, lookUp } from './directory/lookup.ts';
import { discover } from './discovery.ts';
import { grantFor } from './identity.ts';
import { getRole, type Role } from './role.ts';

type Call = Context<typeof jwtLogin>;

type LoginInput = {
  readonly config: Config;
  readonly role: Role;
  readonly jwt: string;
  readonly accessToken: string;
};
/** A token that the keys of this configuration signed. */
type VerifiedLogin = { readonly config: Config; readonly token: SignedToken; readonly fetched: Fetched };

export const loginRoute = withRole(
  route(jwtLogin, { update: withExternalCall({ prepare: prepareLogin, call: verifyToken, handle }) }),
  requestedRole,
);

/** Returns the role name for quotas. A browser login names its role when it starts. */
export async function requestedRole({ view, fields }: RoleCall<typeof jwtLogin>): Promise<string> {
  return (await namedRole(view, await configOf(view), fields.role)).name;
}

/** Returns the configuration. Throws Refusal 400 if the mount has none yet. */
export async function configOf(view: ReadTx): Promise<Config> {
  const config = await getConfig(view);
  if (config === undefined) throw badRequest('could not load configuration');
  return config;
}

/** The role that a request names, or else the default one. Refusal 400 when there is none. */
export async function namedRole(
  view: ReadTx,
  config: Config,
  given: string | undefined,
): Promise<{ readonly name: string; readonly role: Role }> {
  const name = (given || config.defaultRole).toLowerCase();
  if (name === '') throw badRequest('missing role');
  const role = await getRole(view, name);
  if (role === undefined) throw badRequest(`role "${name}" could not be found`);
  return { name, role };
}

/** Throws Refusal 503, which clients retry, if the configuration has changed since `found` was used. */
export function checkUnchanged(config: Config, found: Config): void {
  if (!sameJson(config, found)) {
    throw new Refusal(503, 'the configuration of this auth method was changed during the login; try again');
  }
}

async function prepareLogin({ view, fields, request }: Call): Promise<LoginInput> {
  const config = await configOf(view);
  const { role } = await namedRole(view, config, fields.role);
  if (role.type === 'oidc') throw badRequest('role with oidc role_type is not allowed');
  const jwt = pastedText(fields.jwt ?? '');
  if (jwt === '') throw badRequest('missing token');
  checkBoundCidrs(role.token, request);
  return { config, role, jwt, accessToken: pastedText(fields.distributed_claim_access_token ?? '') };
}

async function verifyToken(
  { config, role, jwt, accessToken }: LoginInput,
  external: ExternalContext,
): Promise<VerifiedLogin> {
  const token = readToken(jwt);
  const refusal = (status: number, reason: string) =>
    new Refusal(status, `error validating token: error verifying token signature: ${reason}`);
  if (typeof token === 'string') throw refusal(400, token);
  const wrong = await wrongSignature(external, config, token).catch((failure: unknown) => {
    throw failure instanceof Fault ? refusal(statusForFailure(failure), failure.message) : failure;
  });
  if (wrong !== undefined) throw refusal(400, wrong);
  if (config.providerConfig['provider'] === undefined) return { config, token, fetched: {} };
  checkToken(config, role, token, external.env.clock.now());
  const fetched = await lookUp(external, config, role, token.claims, { token: accessToken, from: 'client' });
  return { config, token, fetched };
}

/** Verifies the signature. Returns why it failed, or undefined on success. Throws Fault if the keys are unavailable. */
async function wrongSignature(
  external: ExternalContext,
  config: Config,
  token: SignedToken,
): Promise<string | undefined> {
  const source = keySourceOf(external.instance, config);
  switch (source.kind) {
    case 'static': {
      const signed = await isSignedBy(external.env, token, staticKeys(external, source.pems) ?? []);
      return signed ? undefined : 'no known key successfully validated the token signature';
    }
    case 'published': {
      const reasons = [];
      let isComplete = true;
      for (const page of source.pages) {
        const reason = await signatureError(external, token, page).catch((failure: unknown) => {
          if (!(failure instanceof Outage)) throw failure;
          isComplete = false;
          return failure.message;
        });
        if (reason === undefined) return undefined;
        reasons.push(reason);
      }
      if (isComplete) return reasons.join('; ');
      throw new Outage(reasons.join('; '));
    }
    case 'discovered':
      return signatureError(external, token, (await discover(external, source.issuer)).keys);
  }
}

async function handle(
  { view, fields, env, request }: Call,
  { config: found, token, fetched }: VerifiedLogin,
): Promise<Response> {
  const config = await configOf(view);
  checkUnchanged(config, found);
  const { name, role } = await namedRole(view, config, fields.role);
  checkToken(config, role, token, env.clock.now());
  return { grant: grantFor(name, role, token.claims, config, fetched, stepMeter(request.charge)) };
}

/** Refusal 400 when the algorithm or a registered claim does not fit. */
function checkToken(config: Config, role: Role, token: SignedToken, now: number): void {
  const allowed = config.algorithms.length > 0 ? config.algorithms : [...ALGORITHMS];
  if (!allowed.includes(token.algorithm)) {
    throw badRequest(
      'error validating token: invalid algorithm (alg) header parameter: token signed with unexpected algorithm',
    );
  }
  const audiences = role.boundAudiences ?? [];
  const { boundSubject: subject, leeways } = role;
  const expected = { issuer: config.boundIssuer, subject, audiences, leeways };
  const wrong = registeredClaimsError(token.claims, expected, now);
  if (wrong !== undefined) throw badRequest(`error validating token: ${wrong}`);
  if (audiences.length === 0 && audiencesOf(token.claims).length > 0) {
    throw badRequest('audience claim found in JWT but no audiences bound to the role');
  }
}
