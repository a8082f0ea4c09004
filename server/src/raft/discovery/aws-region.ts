/** The AWS region of this machine, for an `auto_join` that names none. */

import { MetadataService } from '@aws-sdk/ec2-metadata-service';
import { jittered } from '@holdfast/api/retry';
import { messageOf, parseBool } from '@holdfast/api/values';
import { utf8 } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { jsonObjectOf } from '../../outside/configured.ts';
import type { Variables } from '../../outside/proxy.ts';

/** The SDK appends it to the path of the endpoint. */
const DOCUMENT = 'latest/dynamic/instance-identity/document';
/** After this timeout the SDK retries without a token, by IMDSv1. */
const REQUEST_MS_MAX = 2000;
const RETRY_MS = 200;
/** The deadline for two attempts. The SDK has none for a body. */
const METADATA_MS_MAX = 10_000;

/**
 * Returns the region from the instance metadata, or else from the environment. The metadata comes first, as in Vault, because
 * AWS_REGION may name the region of the seal's key.
 */
export async function regionOfMachine(environment: Variables, signal: Signal): Promise<string> {
  try {
    return await regionOfInstance(environment, signal);
  } catch (error) {
    const region = environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'];
    if (region) return region;
    throw new Fault(`auto_join has no region, and that of this instance is unknown: ${messageOf(error)}`);
  }
}

async function regionOfInstance(environment: Variables, signal: Signal): Promise<string> {
  if (parseBool(environment['AWS_EC2_METADATA_DISABLED'] ?? ''))
    throw new Fault('AWS_EC2_METADATA_DISABLED is set');
  const endpoint = environment['AWS_EC2_METADATA_SERVICE_ENDPOINT'];
  const service = new MetadataService({
    ...(endpoint && { endpoint: new URL(endpoint).origin }),
    httpOptions: { timeout: REQUEST_MS_MAX },
    retries: 1,
    backoff: jittered(RETRY_MS, Math.random()) / 1000,
  });
  const document = orAborted(service.request(DOCUMENT, {}), AbortSignal.timeout(METADATA_MS_MAX));
  const region = textAt(jsonObjectOf(utf8(await orAborted(document, signal))), 'region');
  if (region === '') throw new Fault('the response of the metadata service has no region');
  return region;
}
