/**
 * Detects whether a write to an AWS mount would send signed requests to a new endpoint. They reveal the session token, and whoever
 * receives one can replay it at AWS.
 */

import type { AwsKeys } from '../../base/aws.ts';
import type { Context } from '../../model/logical/context.ts';
import { type AddressChange, httpDestinations } from '../../model/logical/new-address.ts';
import { hasOwnKey } from './aws-root-key.ts';

type Call = Pick<Context, 'mount' | 'sharesCredentials'> & {
  readonly fields: { readonly secret_key: string | undefined };
};

type Access = { readonly keys: AwsKeys; readonly endpoints: readonly string[] };

/** The services of AWS itself, also through a VPC endpoint. Other names below amazonaws.com belong to its customers. */
const OF_AWS =
  /^(?:https:\/\/)?(?:(?:ec2|iam|sts)(?:-fips)?(?:\.us-gov|\.[a-z]{2}(?:-[a-z]+)+-\d)?|vpce-[a-z\d-]+\.(?:ec2|iam|sts)(?:\.[a-z]{2}(?:-[a-z]+)+-\d)?\.vpce)\.amazonaws\.com(?:\.cn)?$/;

/** A mount without a key uses the server's credentials, for which an endpoint that only had the mount's key is new. */
export function awsAddressChange(call: Call, before: Access, after: Access): AddressChange {
  const destinationsOf = ({ endpoints }: Access) =>
    httpDestinations(endpoints).filter(({ address }) => !OF_AWS.test(address));
  if (hasOwnKey(after)) {
    return {
      secrets: [!call.fields.secret_key && { name: 'the stored access key', field: 'secret_key' }],
      before: destinationsOf(before),
      after: destinationsOf(after),
    };
  }
  const usesServer = call.mount.namespace === undefined || call.sharesCredentials === true;
  return {
    secrets: [usesServer && { name: 'its own AWS credentials', field: 'access_key and secret_key' }],
    before: hasOwnKey(before) ? [] : destinationsOf(before),
    after: destinationsOf(after),
  };
}
