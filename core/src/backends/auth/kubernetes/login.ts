/**
 * auth/<mount>/login.
 *
 * A token's claims only identify the service account. The API server reviews the token on every login, so that a deleted service
 * account is refused immediately. Keys in the configuration add a signature check before that.
 */

import { kubernetesLogin } from '@holdfast/api/endpoints/kubernetes';
import { matchesAny } from '@holdfast/api/glob';
import { pastedText } from '@holdfast/api/text';
import { sameJson } from '../../../base/json.ts';
import { OUTAGE_STATUS, Outage } from '../../../base/outage.ts';
import { badRequest, permissionDenied, Refusal } from '../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../base/step-meter.ts';
import { type Context, type RoleCall, route, withRole } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { reasonOf } from '../jose/fetch.ts';
import { audiencesOf, NO_LEEWAYS, registeredClaimsError } from '../jose/registered-claims.ts';
import { ALGORITHMS, isSignedBy, readToken, type SignedToken } from '../jose/signed-token.ts';
import { staticKeys } from '../jose/static-keys.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type ServiceAccount, serviceAccountOf } from './account.ts';
import { type ApiServer, annotationsOf, apiServerOf, labelsOfNamespace, reviewOf } from './api-server.ts';
import { type Config, getConfig } from './config.ts';
import { selects } from './namespace-selector.ts';
import { getRole, type Role } from './role.ts';

type Call = Context<typeof kubernetesLogin>;

type Rules = {
  /** The role name as the client wrote it, which is how it appears in the metadata. */
  readonly name: string;
  readonly role: Role;
  readonly config: Config;
};
type LoginInput = Rules & { readonly jwt: string; readonly spend: StepMeter };
/** The verified service account, and the rules that it was checked against. */
type VerifiedLogin = {
  readonly rules: Rules;
  readonly account: ServiceAccount;
  /** As Kubernetes calls them, `system:serviceaccounts:<namespace>` among them. */
  readonly groups: readonly string[];
  readonly annotations: Readonly<Record<string, string>>;
};

export const loginRoute = withRole(
  route(kubernetesLogin, { update: withExternalCall({ prepare: prepareLogin, call: reviewToken, handle }) }),
  async ({ fields }: RoleCall<typeof kubernetesLogin>) => fields.role ?? '',
);

async function prepareLogin(call: Call): Promise<LoginInput> {
  const { role = '', jwt = '' } = call.fields;
  if (role === '') throw badRequest('missing role');
  if (pastedText(jwt) === '') throw badRequest('missing jwt');
  return { ...(await rulesOf(call.view, call)), jwt: pastedText(jwt), spend: stepMeter(call.request.charge) };
}

async function rulesOf(view: ReadTx, { fields, request }: Call): Promise<Rules> {
  const { role: name = '' } = fields;
  const role = await getRole(view, name.toLowerCase());
  if (role === undefined) throw badRequest(`invalid role name "${name}"`);
  checkBoundCidrs(role.token, request);
  const config = await getConfig(view);
  if (config === undefined) throw badRequest('could not load backend configuration');
  return { name, role, config };
}

async function reviewToken(
  { jwt, spend, ...rules }: LoginInput,
  external: ExternalContext,
): Promise<VerifiedLogin> {
  const { role, config } = rules;
  const token = await signedToken(jwt, config, external);
  const issuer = config.disableIssuerValidation ? '' : config.issuer;
  const audiences = role.audience === '' ? [] : [role.audience];
  const expected = { issuer, subject: '', audiences, leeways: NO_LEEWAYS, timeless: true } as const;
  const wrong = registeredClaimsError(token.claims, expected, external.env.clock.now());
  if (wrong !== undefined) throw new Refusal(403, wrong);
  const account = serviceAccountOf(token.claims);
  if (account === undefined) throw denied(external, 'the token names no service account');
  const server = await apiServerOf(config, external);
  await checkAccount(account, role, server, external, spend);
  const requested = audiences.length > 0 ? audiences : audiencesOf(token.claims);
  const review = await reviewOf(external, server, jwt, account, requested).catch((failure: unknown) => {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    throw failure instanceof Outage ? unavailable(external, reason) : denied(external, reason, 'warn');
  });
  if (review.kind === 'rejected') throw denied(external, review.reason);
  const annotations = config.annotationsAsMetadata ? await metadataOf(external, server, jwt, account) : {};
  return { rules, account, groups: review.groups, annotations };
}

/** Logs the reason and returns a refusal that reveals nothing about the cluster. */
function denied({ env }: ExternalContext, reason: string, level: 'debug' | 'warn' = 'debug'): Refusal {
  env.log.named('auth.kubernetes').write(level, 'a login was refused', { reason });
  return permissionDenied();
}

function unavailable({ env }: ExternalContext, reason: string): Refusal {
  env.log.named('auth.kubernetes').write('warn', 'a request to the API server failed', { reason });
  return new Refusal(OUTAGE_STATUS, 'the Kubernetes API server is unavailable; try again');
}

/** Parses the token. Throws Refusal 403 if it is malformed, or not signed by a configured key. */
async function signedToken(
  jwt: string,
  { pemKeys }: Config,
  external: ExternalContext,
): Promise<SignedToken> {
  const token = readToken(jwt);
  if (typeof token === 'string') throw denied(external, token);
  if (!ALGORITHMS.has(token.algorithm)) throw denied(external, 'the token is signed with another algorithm');
  const keys = staticKeys(external, pemKeys) ?? [];
  if (pemKeys.length > 0 && !(await isSignedBy(external.env, token, keys))) {
    throw denied(external, 'none of pem_keys signed the token');
  }
  return token;
}

/** Refusal 403 for a service account that the role does not allow. */
async function checkAccount(
  { name, namespace }: ServiceAccount,
  role: Role,
  server: ApiServer,
  external: ExternalContext,
  spend: StepMeter,
): Promise<void> {
  if (!matchesAny(role.names, name, spend)) throw new Refusal(403, 'service account name not authorized');
  if (matchesAny(role.namespaces ?? [], namespace, spend)) return;
  const { namespaceSelector: selector } = role;
  const refused = 'namespace not authorized';
  if (selector === '') throw new Refusal(403, refused);
  try {
    if (selects(selector, await labelsOfNamespace(external, server, namespace))) return;
  } catch (failure) {
    if (failure instanceof Outage) throw unavailable(external, failure.message);
    const reason = reasonOf(failure);
    throw reason === undefined ? failure : new Refusal(403, `${refused} err=${reason}`);
  }
  throw new Refusal(403, refused);
}

const ANNOTATION = 'vault.hashicorp.com/alias-metadata-';

/** Fetches the metadata from annotations. Throws Refusal 400 for annotations with reserved names, and 504 if they cannot be read. */
async function metadataOf(
  external: ExternalContext,
  server: ApiServer,
  jwt: string,
  account: ServiceAccount,
): Promise<Readonly<Record<string, string>>> {
  try {
    const annotations = Object.entries(await annotationsOf(external, server, jwt, account));
    const found = Object.fromEntries(
      annotations
        .filter(
          (entry): entry is [string, string] =>
            entry[0].startsWith(ANNOTATION) && typeof entry[1] === 'string',
        )
        .map(([name, value]) => [name.slice(ANNOTATION.length), value]),
    );
    const reserved = Object.keys(metadataFor(account)).filter((name) => Object.hasOwn(found, name));
    if (reserved.length === 0) return found;
    throw badRequest(
      `entity alias metadata keys for only internal use found from the client token's associated service account annotations: keys=[${reserved.map((name) => `"${name}"`).join(' ')}]`,
    );
  } catch (failure) {
    const reason = reasonOf(failure);
    throw reason === undefined ? failure : new Refusal(504, `failed to get service account: ${reason}`);
  }
}

function metadataFor({ uid, name, namespace, secretName }: ServiceAccount): Readonly<Record<string, string>> {
  return {
    service_account_uid: uid,
    service_account_name: name,
    service_account_namespace: namespace,
    service_account_secret_name: secretName,
  };
}

async function handle(call: Call, { rules, account, groups, annotations }: VerifiedLogin): Promise<Response> {
  const { name, role, ...now } = await rulesOf(call.view, call);
  if (!sameJson(rules, { name, role, ...now })) {
    throw new Refusal(503, 'role or configuration were changed during the login; try again');
  }
  const known = metadataFor(account);
  const alias =
    role.aliasNameSource === 'serviceaccount_uid' ? account.uid : `${account.namespace}/${account.name}`;
  return {
    grant: {
      ...role.token,
      displayName: `${account.namespace}-${account.name}`,
      metadata: { ...known, role: name },
      renewable: true,
      alias: { name: alias, metadata: { ...annotations, ...known } },
      groupAliases: groups,
    },
  };
}
