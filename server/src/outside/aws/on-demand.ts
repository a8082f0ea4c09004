/**
 * Implements core's `Aws` interface. The SDK is loaded by the first call. `ambient` gives the server's own region and
 * credentials. `keeper` is the owner for which a call's connection may be kept alive.
 */
import { messageOf } from '@holdfast/api/values';
import { type Aws, AwsFailure, type AwsRetries } from '@holdfast/core/base/aws';
import { endpointUrl } from './endpoints.ts';

const credentials = () => import('./credentials.ts');

export const awsOnDemand: Aws = {
  call: async (call, signal, keeper) => (await import('./call.ts')).callAws(call, signal, keeper),
  retries(retriesMax) {
    let retries: AwsRetries | undefined;
    return async (failure, signal) => {
      retries ??= (await import('./retries.ts')).awsRetries(retriesMax);
      return retries(failure, signal);
    };
  },
  ambient: {
    region: () => process.env['AWS_REGION'] || process.env['AWS_DEFAULT_REGION'] || undefined,
    async keys(endpoint) {
      if (isInTheClear(endpointUrl(endpoint))) {
        throw new AwsFailure(
          'refused',
          "the server's own AWS credentials are not used over plain http: set access_key, or use https",
        );
      }
      const { serverCredentials } = await credentials();
      const { accessKeyId, secretAccessKey, sessionToken } = await serverCredentials('access_key').catch(
        // The SDK's providers have retried already.
        (error: unknown) => Promise.reject(new AwsFailure('denied', messageOf(error))),
      );
      return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
    },
    forget: () => void credentials().then(({ ownCredentials }) => ownCredentials.forget()),
  },
};

/** Whether a request to `endpoint` crosses the network unencrypted. */
export function isInTheClear(endpoint: URL | undefined): boolean {
  return endpoint?.protocol === 'http:' && !/^(?:localhost|127\.[\d.]+|\[::1\])$/.test(endpoint.hostname);
}
