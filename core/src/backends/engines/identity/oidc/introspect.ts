/** identity/oidc/introspect. The error messages are Vault's, because clients look for them. */
import { identityOidcIntrospect } from '@holdfast/api/endpoints/identity-oidc';
import { JSON_STRING_BYTES_MAX } from '../../../../base/limits.ts';
import { entityOfToken } from '../../../../model/identity/entity.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import { type ParsedJwt, parseJwt } from '../../../../model/wrapping/jwt.ts';
import { identityTokenUrls } from './config.ts';
import { ALGORITHMS, type PublicKey } from './named-key.ts';
import { publishedKeys } from './published-keys.ts';

/** The allowed clock skew, seconds. */
const LEEWAY_SECONDS = 60;

type Call = Context<typeof identityOidcIntrospect>;

type IntrospectInput = {
  /** Undefined if the text is not a JWT. */
  readonly jwt: ParsedJwt | undefined;
  /** Undefined if no key here signed it, or the key is no longer published. */
  readonly signer: PublicKey | undefined;
};
type SignatureCheck = { readonly jwt: ParsedJwt | undefined; readonly signed: boolean };

async function prepareIntrospect({ tx, env, fields }: Call): Promise<IntrospectInput> {
  // A token may list all groups of its entity, and be as long as any string in a request.
  const jwt = parseJwt(fields.token ?? '', JSON_STRING_BYTES_MAX);
  const { keys } = await publishedKeys(tx, env.clock.now());
  const { kid, alg } = jwt?.header ?? {};
  return { jwt, signer: keys.find((key) => key.kid === kid && key.alg === alg) };
}

async function verifySignature(
  { jwt, signer }: IntrospectInput,
  { env }: ExternalContext,
): Promise<SignatureCheck> {
  const { keys } = env.crypto;
  const key = signer === undefined ? undefined : keys.readJwk(signer);
  if (jwt === undefined || signer === undefined || key === undefined) return { jwt, signed: false };
  const { scheme } = ALGORITHMS[signer.alg];
  return { jwt, signed: await keys.verify(key.publicKey, scheme, jwt.signed, jwt.signature) };
}

async function handle(
  { tx, env, fields, ...here }: Call,
  { jwt, signed }: SignatureCheck,
): Promise<Response> {
  const { token = '', client_id: clientId = '' } = fields;
  if (token.split('.').length !== 3) {
    return inactive('error parsing token: go-jose/go-jose: compact JWS format must have three parts');
  }
  if (jwt === undefined) return inactive('error parsing token: it is not a JSON Web Token');
  if (!signed) return inactive('unable to validate the token signature');
  const wrong = wrongClaim(jwt.claims, {
    clientId,
    issuer: (await identityTokenUrls(tx, here)).issuer,
    seconds: env.clock.now() / 1000,
  });
  if (wrong !== undefined) {
    return inactive(`error validating claims: go-jose/go-jose/jwt: validation failed, ${wrong}`);
  }
  const entity = await entityOfToken(tx, String(jwt.claims['sub']));
  if (entity === undefined) return inactive('entity was not found');
  return entity.disabled ? inactive('entity is disabled') : { bare: { active: true } };
}

export const oidcIntrospectRoute = route(identityOidcIntrospect, {
  update: withExternalCall({ prepare: prepareIntrospect, call: verifySignature, handle }),
});

function inactive(error: string): Response {
  return { bare: { active: false, error } };
}

function wrongClaim(
  claims: Json,
  expected: { readonly clientId: string; readonly issuer: string; readonly seconds: number },
): string | undefined {
  const { aud, exp, iat, iss } = claims;
  if (iss !== expected.issuer) return 'invalid issuer claim (iss)';
  if (expected.clientId !== '' && aud !== expected.clientId) return 'invalid audience claim (aud)';
  if (typeof exp !== 'number' || expected.seconds > exp + LEEWAY_SECONDS) return 'token is expired (exp)';
  if (typeof iat !== 'number' || expected.seconds < iat - LEEWAY_SECONDS) {
    return 'validation field, token issued in the future (iat)';
  }
  return undefined;
}
