/** identity/oidc/token/{name}. */

import { identityOidcToken } from '@holdfast/api/endpoints/identity-oidc';
import { sameNamespace } from '../../../../base/namespace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { stepMeter } from '../../../../base/step-meter.ts';
import { seconds } from '../../../../base/time.ts';
import { identityOfLogin } from '../../../../model/logical/caller.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { claimsOf } from './claims.ts';
import { identityTokenUrls, noteIssuer } from './config.ts';
import { allowsClient, getNamedKey, type KeyPair } from './named-key.ts';
import { getRole } from './role-entry.ts';
import { OTHER_NAMESPACE, signedToken, standardClaims } from './signed-token.ts';

/** The claims and key for signing, and the other fields of the response. */
type SigningInput = {
  readonly claims: Json;
  readonly pair: KeyPair;
  readonly clientId: string;
  readonly ttlMs: number;
};

async function prepareToken({
  tx,
  env,
  fields,
  caller,
  ...here
}: Context<typeof identityOidcToken>): Promise<SigningInput> {
  const { name } = fields;
  const role = await getRole(tx, name);
  if (role === undefined) throw badRequest(`role "${name}" not found`);
  const { clientId, ttlMs } = role;
  const key = await getNamedKey(tx, role.key);
  if (key?.pairs === undefined) throw badRequest(`key "${role.key}" not found`);
  if (!allowsClient(key, clientId)) {
    throw badRequest(
      `the key "${role.key}" does not list the client ID of the role "${name}" as an allowed client ID`,
    );
  }
  if (!caller?.token.entityId) throw badRequest("no entity associated with the request's token");
  if (!sameNamespace(caller.token.namespace, tx.namespace)) throw badRequest(OTHER_NAMESPACE);
  const { template: identity } = await identityOfLogin(tx, caller.token);
  const now = env.clock.now();
  const { issuer } = await identityTokenUrls(tx, here);
  const claims: Json = {
    ...claimsOf(role.template, identity, now, stepMeter(here.request.charge)),
    ...standardClaims({
      namespace: tx.namespace,
      issuer,
      clientId,
      entityId: identity.entity.id,
      now,
      ttlMs,
    }),
  };
  return { claims, pair: key.pairs.signing, clientId, ttlMs };
}

async function signToken(
  { claims, pair, clientId, ttlMs }: SigningInput,
  { env }: ExternalContext,
): Promise<Json> {
  return { client_id: clientId, token: await signedToken(env, pair, claims), ttl: seconds(ttlMs) };
}

export const oidcTokenRoute = route(identityOidcToken, {
  read: withExternalCall({
    prepare: prepareToken,
    call: signToken,
    async handle({ tx, ...here }, data) {
      await noteIssuer(tx, here);
      return { data };
    },
  }),
});
