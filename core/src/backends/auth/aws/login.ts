/** auth/<mount>/login. Its fields say whether it is an IAM or an EC2 login. */
import { awsAuthLogin } from '@holdfast/api/endpoints/aws-auth';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, type RoleCall, route, withRole } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type Ec2LoginInput, type Ec2LoginResult, grantEc2, verifyEc2 } from './ec2-login.ts';
import { grantIam, type IamLoginInput, type IamLoginResult, prepareIam, verifyIam } from './iam-login.ts';

type Call = Context<typeof awsAuthLogin>;
type LoginInput = IamLoginInput | Ec2LoginInput;
type LoginResult = IamLoginResult | Ec2LoginResult;

export const loginRoute = withRole(
  route(awsAuthLogin, { update: withExternalCall({ prepare: prepareLogin, call: verifyLogin, handle }) }),
  roleOf,
);

/** Returns the role name for quotas. A login that names no role gets that of its principal or image, which is not verified yet. */
async function roleOf({ fields }: RoleCall<typeof awsAuthLogin>): Promise<string | undefined> {
  return fields.role || undefined;
}

async function prepareLogin(call: Call): Promise<LoginInput> {
  const { role: roleName = '', pkcs7, identity, signature, ...fields } = call.fields;
  const { iam_http_request_method: method, iam_request_url: url, iam_request_headers: headers } = fields;
  const { iam_request_body: body = '' } = fields;
  if ((pkcs7 || identity || signature) && (method || url || body || headers))
    throw badRequest('supplied auth values for both ec2 and iam auth types');
  if (method && url && (method === 'GET' || (body && headers)))
    return prepareIam(call, roleName, { method, url, body, headers: headers || {} });
  const ec2 = { type: 'ec2', roleName, client: call.request } as const;
  if (pkcs7 && (identity || signature))
    throw badRequest(
      'both pkcs7 and a tuple containing the identity document and its SHA256 RSA signature is supplied; provide only one',
    );
  if (pkcs7) return { ...ec2, signed: { type: 'pkcs7', pkcs7 } };
  if (identity && signature) return { ...ec2, signed: { type: 'identity', identity, signature } };
  throw badRequest("didn't supply required authentication values");
}

function verifyLogin(input: LoginInput, external: ExternalContext): Promise<LoginResult> {
  return input.type === 'iam' ? verifyIam(input, external) : verifyEc2(input, external);
}

async function handle(call: Call, result: LoginResult): Promise<Response> {
  return {
    grant: await (result.type === 'iam' ? grantIam(call, result) : grantEc2(call, result, call.fields.nonce)),
  };
}
