/**
 * auth/<mount>/login.
 *
 * The TLS handshake proved that the client holds its certificate's key. The chain and its revocation status are verified before
 * the login's transaction, and the role and the CRLs are checked again inside it.
 */

import { certLogin } from '@holdfast/api/endpoints/cert';
import { sameJson } from '../../../base/json.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import { type Context, type RoleCall, route, withRole } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { reasonOf } from '../jose/fetch.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type Config, getConfig } from './config.ts';
import { isListed } from './lists.ts';
import {
  aliasName,
  type Match,
  matchingRole,
  metadataOf,
  type NamedRole,
  type Presented,
  presented,
} from './matching.ts';
import { loginCacheOf, ocspCacheSize } from './memory.ts';
import { isRevoked } from './responders.ts';
import { getRole } from './role.ts';
import { candidateRoles } from './role-index.ts';

type Call = Context<typeof certLogin>;

type LoginInput = {
  readonly shown: Presented;
  readonly roles: readonly NamedRole[];
  readonly config: Config;
};

export const loginRoute = withRole(
  route(certLogin, { update: withExternalCall({ prepare: prepareLogin, call: verifyCertificate, handle }) }),
  roleOf,
);

/** Returns the role name for quotas. It queries no OCSP responder, so a revoked certificate has a role too. */
async function roleOf(call: RoleCall<typeof certLogin>): Promise<string> {
  const { fields, instance, env } = call;
  if (fields.name) return fields.name;
  const { shown, roles, config } = await prepareLogin(call);
  const checker = { reasonOf, isRevoked: async () => false };
  return (await matchingRole(env, shown, roles, checker, loginCacheOf(instance), config)).name;
}

async function prepareLogin(call: RoleCall<typeof certLogin>): Promise<LoginInput> {
  const { view, fields, request } = call;
  const shown = presented(request);
  const roles: NamedRole[] = [];
  for (const name of fields.name ? [fields.name.toLowerCase()] : await candidateRoles(call, shown)) {
    const role = await getRole(view, name);
    if (role !== undefined) roles.push({ name, role });
  }
  return { shown, roles, config: await getConfig(view) };
}

async function verifyCertificate(
  { shown, roles, config }: LoginInput,
  external: ExternalContext,
): Promise<Match> {
  const memory = loginCacheOf(external.instance);
  const checker = {
    reasonOf,
    isRevoked: async (chain: Match['chain'], { ocsp }: Match['role']) => {
      const serials = chain.map(({ serial }) => serial);
      if (await external.readAll((tx) => isListed(tx, external.instance, serials))) return true;
      return ocsp.enabled && isRevoked(external, chain, ocsp, memory, ocspCacheSize(config));
    },
  };
  return matchingRole(external.env, shown, roles, checker, memory, config);
}

async function handle(
  { tx, view, instance, request }: Call,
  { name, role, chain }: Match,
): Promise<Response> {
  const now = await getRole(view, name);
  if (!sameJson(now, role)) {
    throw new Refusal(503, 'the role was changed during the login; try again');
  }
  const [certificate] = chain;
  const revoked = await isListed(
    tx,
    instance,
    chain.map(({ serial }) => serial),
  );
  if (certificate === undefined || revoked) {
    throw badRequest('no chain matching all constraints could be found for this login certificate');
  }
  checkBoundCidrs(role.token, request);
  const metadata = metadataOf(name, role, certificate);
  const alias = aliasName(role, certificate, stepMeter(request.charge));
  // Vault's message, followed by the cause.
  if (alias === undefined)
    throw badRequest(
      'missing name in alias: the certificate has no common name, and no URI, DNS or email SAN',
    );
  const { aliasMetadata } = await getConfig(view);
  return {
    grant: {
      ...role.token,
      displayName: role.displayName,
      metadata,
      renewable: true,
      alias: { name: alias, ...(aliasMetadata && { metadata }) },
    },
  };
}
