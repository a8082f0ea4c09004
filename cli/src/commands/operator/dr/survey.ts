/** Surveys a deployment from this machine, for the status and the doctor. Each request has a short deadline, and none is retried. */
import type { AnyStatus } from '@holdfast/api/dr-status';
import { type NodeHealth, nodeHealthOf } from '@holdfast/api/node-health';
import type { Site, Survey } from '@holdfast/api/survey/survey';
import {
  isStatusPath,
  type Read,
  type Sources,
  surveyDeployment,
  walkSites,
} from '@holdfast/api/survey/walk';
import { parseAddress } from '../../../client/address.ts';
import type { Client } from '../../../client/client.ts';
import { DR_STATUS, isStatusClosed } from '../../../client/dr-status.ts';
import { ApiError, isSealedError, TransportError } from '../../../client/errors.ts';
import type { BaseCall } from '../../../command.ts';
import { variable } from '../../../environment.ts';
import { RequestError } from '../../../failure.ts';
import { cachedSites, cacheSites } from './known-clusters.ts';
import { anonymousAt, healthOf, isVerified } from './other-nodes.ts';
import { toPlain } from './responses.ts';
import { isBatchToken } from './secret-flag.ts';

const HEALTH_MS_MAX = 2500;
/** For its topology, a server waits 2 s for the other clusters, and 2 s for their nodes. */
const READ_MS_MAX = 6000;

const readNothing: Read = async () => undefined;

/** VAULT_CLIENT_TIMEOUT replaces each deadline: over a slow route, a live primary would otherwise look dead. */
function timeoutOr(call: BaseCall, client: Client, defaultMs: number): number {
  return variable(call.host.env, 'CLIENT_TIMEOUT') ? client.settings.transport.timeoutMs : defaultMs;
}

/** Surveys the whole deployment. `outcome` is the DR status that `client` has read, or the error that it got. */
export async function readDeployment(
  call: BaseCall,
  client: Client,
  outcome: AnyStatus | RequestError,
): Promise<Survey> {
  const sources = sourcesOf(call, client, outcome);
  const survey = await surveyDeployment(sources);
  if (sources.status && sources.status.mode !== 'disabled') cacheSites(call, client, survey.sites);
  return { ...survey, isExpired: outcome instanceof TransportError && outcome.tls === 'expired' };
}

/** Surveys only the sites. There are none if the node gives no status. */
export async function readSites(call: BaseCall, client: Client): Promise<readonly Site[]> {
  const status = await readerOf(client)<AnyStatus>(DR_STATUS);
  return status ? (await walkSites(sourcesOf(call, client, status))).sites : [];
}

function sourcesOf(call: BaseCall, given: Client, outcome: AnyStatus | RequestError): Sources {
  const { transport, token, list, address: own } = given.settings;
  const client = given.forPreflight().with({
    address: list?.current ?? own,
    transport: { ...transport, timeoutMs: timeoutOr(call, given, READ_MS_MAX), maxRetries: 0 },
    warn: () => undefined,
  });
  const isWeb = (address: string) => /^https?:$/.test(URL.parse(address)?.protocol ?? '');
  const health = async (address: string) =>
    isWeb(address)
      ? healthOrDown(anonymousAt(client, address, timeoutOr(call, given, HEALTH_MS_MAX)), address)
      : nodeHealthOf(address);
  const status = outcome instanceof RequestError ? undefined : outcome;
  const hasResponded = status !== undefined || outcome instanceof ApiError;
  return {
    now: Date.now(),
    status,
    isDenied: isStatusClosed(outcome),
    // A node that hangs on the status, for want of a quorum, still reports its health.
    asked: hasResponded ? healthOrDown(client, client.addressText) : health(client.addressText),
    read: status !== undefined || isSealedError(outcome) ? readerOf(client) : readNothing,
    known: cachedSites(call, client),
    network: {
      token,
      hasBatchToken: isBatchToken(token),
      isVerified: (address) => isVerified(client, address),
      health,
      at: (address, token) =>
        isWeb(address)
          ? readerOf(
              client.with({
                address: parseAddress(address),
                token,
                headers: [],
                followRedirects: false,
              }),
            )
          : readNothing,
    },
  };
}

function readerOf(client: Client): Read {
  return async (path, query) => {
    // Without a token, other paths would only leave a denial in the audit log.
    if (client.settings.token === '' && !isStatusPath(path)) return undefined;
    try {
      const data = (await client.read(path, query))?.data;
      return data && toPlain(data);
    } catch (error) {
      if (error instanceof RequestError) return undefined;
      throw error;
    }
  };
}

function healthOrDown(client: Client, address: string): Promise<NodeHealth> {
  return healthOf(client, address).catch((error: unknown) => {
    if (error instanceof RequestError) return nodeHealthOf(address);
    throw error;
  });
}
