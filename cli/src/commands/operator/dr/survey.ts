/** Surveys a deployment from this machine, for the status and the doctor. Each request has a short deadline, and none is retried. */
import type { AnyStatus } from '@holdfast/api/dr-status';
import { nodeHealthOf } from '@holdfast/api/node-health';
import type { Examiner } from '@holdfast/api/survey/examine';
import type { Survey } from '@holdfast/api/survey/survey';
import { isStatusPath, type Read, surveyDeployment } from '@holdfast/api/survey/walk';
import type { Client } from '../../../client/client.ts';
import { isStatusClosed } from '../../../client/dr-status.ts';
import { ApiError, isSealedError, TransportError } from '../../../client/errors.ts';
import type { BaseCall } from '../../../command.ts';
import { variable } from '../../../environment.ts';
import { RequestError } from '../../../failure.ts';
import { cachedSites, cacheSites } from './known-clusters.ts';
import { anonymousAt, clientAt, healthOrDown, isVerified } from './other-nodes.ts';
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

/**
 * Surveys the whole deployment. `outcome` is the DR status that `given` has read, or the error that it got. With an `examiner`,
 * every node is asked for its report.
 */
export async function readDeployment(
  call: BaseCall,
  given: Client,
  outcome: AnyStatus | RequestError,
  examiner?: Examiner,
): Promise<Survey> {
  const { transport, token, list, address: own } = given.settings;
  const timeoutMs = timeoutOr(call, given, READ_MS_MAX);
  const client = given.forPreflight().with({
    address: list?.current ?? own,
    transport: { ...transport, timeoutMs, maxRetries: 0 },
    warn: () => undefined,
  });
  const isWeb = (address: string) => /^https?:$/.test(URL.parse(address)?.protocol ?? '');
  const health = async (address: string) =>
    isWeb(address)
      ? healthOrDown(anonymousAt(client, address, timeoutOr(call, given, HEALTH_MS_MAX)), address)
      : nodeHealthOf(address);
  const status = outcome instanceof RequestError ? undefined : outcome;
  const hasResponded = status !== undefined || outcome instanceof ApiError;
  const survey = await surveyDeployment({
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
      isVerified: (address) => isVerified(client, address, examiner?.addresses),
      health,
      at: (address, token) =>
        isWeb(address) ? readerOf(clientAt(client, address, token, timeoutMs)) : readNothing,
      examiner,
    },
  });
  if (status && status.mode !== 'disabled') cacheSites(call, given, survey.sites, status.cluster_id);
  return { ...survey, isExpired: outcome instanceof TransportError && outcome.tls === 'expired' };
}

export function readerOf(client: Client): Read {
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
