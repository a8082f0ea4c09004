/**
 * auth/<mount>/login.
 *
 * Whether the issuer signed the token is found out beforehand; what the token claims is compared with the role within the
 * transaction of the login. A configuration that changed in between has no say for the old one's keys.
 */

import { jwtLogin } from '@holdfast/api/endpoints/jwt';
import { pastedText } from '@holdfast/api/text';
import { sameJson } from '../../../base/json.ts';
import { Outage, statusForFailure } from '../../../base/outage.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { type Context, type RoleCall, route, withRole } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { unsigned } from '../jose/key-set.ts';
import { audiencesOf, wrongClaim } from '../jose/registered-claims.ts';
import { ALGORITHMS, isSignedBy, readToken, type SignedToken } from '../jose/signed-token.ts';
import { staticKeys } from '../jose/static-keys.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type Config, getConfig, keySourceOf } from './config.ts';
import { type Fetched, lookUp } from './directory/lookup.ts';
import { discover } from './discovery.ts';
import { grantFor } from './identity.ts';
import { getRole, type Role } from './role.ts';

type Call = Context<typeof jwtLogin>;

type Question = {
  readonly config: Config;
  readonly role: Role;
  readonly jwt: string;
  readonly accessToken: string;
};
/** A token that the keys of this configuration signed. */
type Finding = { readonly config: Config; readonly token: SignedToken; readonly fetched: Fetched };

export const loginRoute = withRole(
  route(jwtLogin, { update: withExternalCall({ prepare: ask, call: reach, handle }) }),
  requestedRole,
);

/** For quotas. A login with a browser names its role when it begins. */
export async function requestedRole({ view, fields }: RoleCall<typeof jwtLogin>): Promise<string> {
  return (await namedRole(view, await configOf(view), fields.role)).name;
}

/** Refusal 400 when the mount has no configuration yet. */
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

/** Refusal 503, after which clients try again, when the configuration is not the one that something was found with. */
export function checkUnchanged(config: Config, found: Config): void {
  if (!sameJson(config, found)) {
    throw new Refusal(503, 'the configuration of this auth method was changed during the login; try again');
  }
}

async function ask({ view, fields, request }: Call): Promise<Question> {
  const config = await configOf(view);
  const { role } = await namedRole(view, config, fields.role);
  if (role.type === 'oidc') throw badRequest('role with oidc role_type is not allowed');
  const jwt = pastedText(fields.jwt ?? '');
  if (jwt === '') throw badRequest('missing token');
  checkBoundCidrs(role.token, request.remoteAddress);
  return { config, role, jwt, accessToken: pastedText(fields.distributed_claim_access_token ?? '') };
}

async function reach(
  { config, role, jwt, accessToken }: Question,
  external: ExternalContext,
): Promise<Finding> {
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

/** Why no key of the configuration signed the token; undefined when one did. Throws Fault when the keys are not known. */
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
        const reason = await unsigned(external, token, page).catch((failure: unknown) => {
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
      return unsigned(external, token, (await discover(external, source.issuer)).keys);
  }
}

async function handle(
  { view, fields, env }: Call,
  { config: found, token, fetched }: Finding,
): Promise<Response> {
  const config = await configOf(view);
  checkUnchanged(config, found);
  const { name, role } = await namedRole(view, config, fields.role);
  checkToken(config, role, token, env.clock.now());
  return { grant: grantFor(name, role, token.claims, config, fetched) };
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
  const wrong = wrongClaim(token.claims, expected, now);
  if (wrong !== undefined) throw badRequest(`error validating token: ${wrong}`);
  if (audiences.length === 0 && audiencesOf(token.claims).length > 0) {
    throw badRequest('audience claim found in JWT but no audiences bound to the role');
  }
}
