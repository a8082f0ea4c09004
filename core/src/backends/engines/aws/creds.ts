/**
 * creds/{name} and sts/{name}: generate the credentials of a role, which are an IAM user or STS credentials. A lease is stored
 * before AWS is called, so that a user is deleted even if the request fails. `leaseData` is the content of that lease.
 */
import { awsCreds, awsSts } from '@holdfast/api/endpoints/aws';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { setUserState } from '../../accounts/serials.ts';
import { getAccount } from './account.ts';
import { createUser, prepareUser, type UserRequest } from './iam-user.ts';
import { getRole, mfaError } from './role.ts';
import { createToken, prepareToken, type TokenRequest } from './sts.ts';

type Call = Context<typeof awsCreds>;
type CredentialRequest = UserRequest | TokenRequest;

/** Builds the handler. `ofLegacyRole` is the credential type that this path generates for a role with two types. */
function credentialHandlers(ofLegacyRole: string) {
  const handler = withExternalCall({
    async prepare(call: Call): Promise<CredentialRequest> {
      const { view, fields } = call;
      checkDuration('ttl', fields.ttl ?? 0);
      const role = await getRole(view, fields.name);
      if (role === undefined) throw badRequest(`Role ${JSON.stringify(fields.name)} not found`);
      const type = role.types.length > 1 ? ofLegacyRole : String(role.types[0]);
      if (role.hasOnePath && (type === 'iam_user') !== (ofLegacyRole === 'iam_user')) {
        const path = type === 'iam_user' ? 'sts' : 'creds';
        throw badRequest(
          `attempted to retrieve ${type} credentials through the ${path} path; this is not allowed for legacy roles`,
        );
      }
      if (fields.role_arn && type !== 'assumed_role')
        throw badRequest("cannot supply role_arn when credential_type isn't assumed_role");
      const problem = mfaError(role, type);
      if (problem !== undefined) throw badRequest(problem);
      const account = await getAccount(view);
      return type === 'iam_user' ? prepareUser(call, account, role) : prepareToken(call, account, role, type);
    },
    leaseData: (prepared): Json =>
      prepared.kind === 'user' ? { ...prepared.user, intendedEnd: prepared.life.expireTime } : {},
    call: async (prepared, external) => ({
      order: prepared,
      response: await (prepared.kind === 'user'
        ? createUser(prepared, external)
        : createToken(prepared, external)),
    }),
    async handle({ view }, { order: prepared, response }): Promise<Response> {
      if (prepared.kind === 'user') setUserState(view, prepared.user, 'leased');
      return response;
    },
  });
  return { read: handler, update: handler };
}

export const credsRoutes = [
  route(awsCreds, credentialHandlers('iam_user')),
  route(awsSts, credentialHandlers('federation_token')),
];
