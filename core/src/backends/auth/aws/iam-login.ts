/** The IAM login: STS identifies the signer of a request, and the role decides whether that principal may log in. */

import type { OutboundRequest } from '../../../base/outside.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Grant } from '../../../model/logical/request.ts';
import type { Client } from '../token-parameters.ts';
import { type Account, accountIn, withAwsErrorContext } from './account.ts';
import { canonicalArn } from './arn.ts';
import { callerIdentity, type Principal } from './caller-identity.ts';
import { type ClientConfig, getClientConfig } from './client-config.ts';
import { aliasOf } from './identity-config.ts';
import { checkCurrent, checkUnchanged, roleForLogin } from './login-role.ts';
import { checkPrincipal } from './principal-bounds.ts';
import type { Role } from './role.ts';
import { INFERRED_TYPE } from './role-fields.ts';
import { type SignedFields, stsRequest } from './signed-request.ts';

export type IamLoginInput = {
  readonly type: 'iam';
  /** Empty to use the principal's name as the role name. */
  readonly roleName: string;
  readonly client: Client;
  readonly config: ClientConfig;
  readonly request: OutboundRequest;
};

/** The IAM login data that a token stores for its renewals. */
export type IamLogin = { readonly type: 'iam'; readonly roleName: string; readonly principal: Principal };

export type IamLoginResult = IamLogin & { readonly role: Role; readonly account: Account };

type Call = Pick<Context, 'view' | 'request'>;

/** Validates the client's signed request, and builds the request to send to STS. */
export async function prepareIam(
  { view, request }: Call,
  roleName: string,
  signed: SignedFields,
): Promise<IamLoginInput> {
  const config = await getClientConfig(view);
  return { type: 'iam', roleName, client: request, config, request: stsRequest(signed, config) };
}

/** Sends the request to STS, and checks its signer against the role. It runs before the login's transaction. */
export async function verifyIam(input: IamLoginInput, external: ExternalContext): Promise<IamLoginResult> {
  const principal = await withAwsErrorContext(
    'error making upstream request',
    callerIdentity(external, input.request, input.config.retriesMax),
  );
  const roleName = input.roleName || principal.name;
  const { role, account } = await external.read(async (view) => ({
    role: await roleForLogin(view, 'iam', roleName, input.client),
    account: await accountIn(view, principal.accountId),
  }));
  checkUnchanged(input.config, account.config);
  await checkPrincipal(external, account, principal, roleName, role);
  return { type: 'iam', roleName, principal, role, account };
}

/** Builds the token's grant inside the login's transaction. Throws Refusal 503 if the role or the configuration has changed. */
export async function grantIam({ view }: Call, { role, account, ...login }: IamLoginResult): Promise<Grant> {
  const { principal, roleName } = login;
  await checkCurrent(view, roleName, role, account);
  const { arn, uniqueId, name, session } = principal;
  const canonical = canonicalArn(principal);
  const alias = await aliasOf(
    view,
    'iam',
    { role_id: role.id, unique_id: uniqueId, full_arn: arn, canonical_arn: canonical },
    {
      account_id: principal.accountId,
      canonical_arn: canonical,
      client_arn: arn,
      client_user_id: uniqueId,
      ...(role.inferredRegion !== '' && {
        inferred_aws_region: role.inferredRegion,
        inferred_entity_id: session,
        inferred_entity_type: INFERRED_TYPE,
      }),
    },
  );
  return {
    ...role.token,
    displayName: session === '' ? name : `${name}/${session}`,
    metadata: { ...alias.metadata, role_id: role.id },
    renewable: true,
    alias,
    internal: login,
  };
}
