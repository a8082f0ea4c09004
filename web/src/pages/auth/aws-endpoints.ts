/**
 * The endpoints of the AWS auth method from which the UI derives its pages. Where an endpoint is declared under several paths,
 * `[0]` picks the current one and omits the older aliases.
 */
import { declare } from '@holdfast/api';
import * as aws from '@holdfast/api/endpoints/aws-auth';

/** The fields that users type. The browser signs a request with them, and sends the signature. */
const login = declare({
  ...aws.awsAuthLogin,
  fields: {
    aws_access_key_id: { type: 'string', description: 'The access key ID.' },
    aws_secret_access_key: { type: 'string', sensitive: true, description: 'The secret access key.' },
    aws_session_token: { type: 'string', sensitive: true, description: 'For temporary credentials.' },
    role: { type: 'string', description: 'The default is the name of the IAM user or role.' },
    server_id: {
      type: 'string',
      description: 'The value of X-Vault-AWS-IAM-Server-ID, if the mount requires one.',
    },
    sts_region: { type: 'string', description: 'The default is us-east-1.' },
  },
});

export const ENDPOINTS: object = [
  aws.awsAuthRoles[0],
  aws.awsAuthRole,
  aws.awsAuthRoleTag,
  aws.awsAuthAccessList[0],
  aws.awsAuthAccessEntry[0],
  aws.awsAuthDenyList[0],
  aws.awsAuthDeniedTag[0],
  aws.awsAuthStsRoles,
  aws.awsAuthStsRole,
  aws.awsAuthCertificates,
  aws.awsAuthCertificate,
  aws.awsAuthClient,
  aws.awsAuthIdentity,
  aws.awsAuthAccessListSettings[0],
  aws.awsAuthDenyListSettings[0],
  login,
];
