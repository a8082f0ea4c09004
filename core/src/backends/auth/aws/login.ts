/** auth/<mount>/login. Its fields say whether it is an IAM or an EC2 login. */
import { awsAuthLogin } from '@holdfast/api/endpoints/aws-auth';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, type RoleCall, route, withRole } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type Ec2Finding, type Ec2Question, grantEc2, verifyEc2 } from './ec2-login.ts';
import { askIam, grantIam, type IamFinding, type IamQuestion, verifyIam } from './iam-login.ts';

type Call = Context<typeof awsAuthLogin>;
type Question = IamQuestion | Ec2Question;
type Finding = IamFinding | Ec2Finding;

export const loginRoute = withRole(
  route(awsAuthLogin, { update: withExternalCall({ prepare: ask, call: reach, handle }) }),
  roleOf,
);

/** For quotas. A login that names no role gets that of its principal or image, which is not verified yet. */
async function roleOf({ fields }: RoleCall<typeof awsAuthLogin>): Promise<string | undefined> {
  return fields.role || undefined;
}

async function ask(call: Call): Promise<Question> {
  const { role: roleName = '', pkcs7, identity, signature, ...fields } = call.fields;
  const { iam_http_request_method: method, iam_request_url: url, iam_request_headers: headers } = fields;
  const { iam_request_body: body = '' } = fields;
  if ((pkcs7 || identity || signature) && (method || url || body || headers))
    throw badRequest('supplied auth values for both ec2 and iam auth types');
  if (method && url && (method === 'GET' || (body && headers)))
    return askIam(call, roleName, { method, url, body, headers: headers || {} });
  const ec2 = { type: 'ec2', roleName, remoteAddress: call.request.remoteAddress } as const;
  if (pkcs7 && (identity || signature))
    throw badRequest(
      'both pkcs7 and a tuple containing the identity document and its SHA256 RSA signature is supplied; provide only one',
    );
  if (pkcs7) return { ...ec2, signed: { type: 'pkcs7', pkcs7 } };
  if (identity && signature) return { ...ec2, signed: { type: 'identity', identity, signature } };
  throw badRequest("didn't supply required authentication values");
}

function reach(question: Question, external: ExternalContext): Promise<Finding> {
  return question.type === 'iam' ? verifyIam(question, external) : verifyEc2(question, external);
}

async function handle(call: Call, finding: Finding): Promise<Response> {
  return {
    grant: await (finding.type === 'iam'
      ? grantIam(call, finding)
      : grantEc2(call, finding, call.fields.nonce)),
  };
}
