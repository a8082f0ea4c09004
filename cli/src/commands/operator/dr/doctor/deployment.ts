/**
 * Collects the reports of all nodes for `operator dr doctor`. It starts at the addressed node, and then visits the nodes that the
 * reports name. A visit is one request for a node's report, with the measured offset of its clock. Requests follow no redirect,
 * so a token is sent only to an address that was verified.
 */
import { CERTIFICATES, TOKEN } from '@holdfast/api/checks';
import { assessDeployment } from '@holdfast/api/doctor/assess';
import type { Generated } from '@holdfast/api/doctor/files';
import { authorityOf, type DeploymentReport, type NodeReport } from '@holdfast/api/doctor/report';
import { type ExamineOptions, examineNodes, type Visit, type Visitor } from '@holdfast/api/survey/examine';
import { addressOf, servingSite } from '@holdfast/api/survey/survey';
import { type Obstacle, obstacle } from '@holdfast/api/survey/token-rule';
import { parseAddress } from '../../../../client/address.ts';
import type { Client } from '../../../../client/client.ts';
import { ApiError, decodedErrors, TransportError } from '../../../../client/errors.ts';
import type { BaseCall } from '../../../../command.ts';
import { RequestError } from '../../../../failure.ts';
import { healthOf, isVerified } from '../other-nodes.ts';
import { toPlain } from '../responses.ts';
import { readSites } from '../survey.ts';

type Options = Omit<ExamineOptions, 'token'> & { readonly generated: Generated | undefined };

const HEALTH_MS_MAX = 10_000;
/** A node waits up to 5 s for each of DNS, route and TLS, and 10 s for a backup destination. */
const REPORT_MS_MAX = 40_000;

/**
 * Runs the doctor on every node. Undefined if the server has no DR peer. `isPrimary` is about the cluster of that server, and
 * `serving` is the primary's address.
 */
export async function checkDeployment(
  call: BaseCall,
  client: Client,
  options: Options,
): Promise<
  | { readonly report: DeploymentReport; readonly isPrimary: boolean; readonly serving?: string | undefined }
  | undefined
> {
  const first = await visit(client, options);
  if ('problem' in first) {
    const missing = [{ ...first, node: authorityOf(client.addressText), cluster_name: '' }];
    return {
      report: assessDeployment({ visits: [], missing, publicHealth: undefined }, [], options.generated),
      isPrimary: false,
    };
  }
  if (first.report.role === 'none') return undefined;
  const [examination, sites] = await Promise.all([
    examineNodes(first, visitorOf(client, options), { ...options, token: client.settings.token }),
    // No node reports a former primary that has not rejoined.
    readSites(call, client.with({ followRedirects: false })),
  ]);
  const primary = servingSite(sites);
  return {
    report: assessDeployment(examination, sites, options.generated),
    isPrimary: first.report.role === 'primary',
    serving: primary && addressOf(primary),
  };
}

function visitorOf(client: Client, options: Options): Visitor {
  const { transport } = client.settings;
  const at = (address: string, token: string, timeoutMs: number) =>
    client.with({
      address: parseAddress(address),
      token,
      transport: { ...transport, timeoutMs, maxRetries: 0 },
      followRedirects: false,
    });
  return {
    isVerified: (address) => isVerified(client, address, options.addresses),
    health: (address) => healthOf(at(address, '', HEALTH_MS_MAX), address).catch(obstacleOf),
    report: (address, token) => visit(at(address, token, REPORT_MS_MAX), options),
  };
}

async function visit(client: Client, { onCallToken }: Options): Promise<Visit | Obstacle> {
  const sent = Date.now();
  try {
    const secret = await client
      .with({ followRedirects: false })
      .write('sys/replication/dr/doctor/node', onCallToken === '' ? {} : { on_call_token: onCallToken });
    if (!secret?.data?.has('checks')) throw new RequestError('the response is a redirect, or is empty');
    const report = toPlain<NodeReport>(secret.data);
    return { report, aheadMs: [report.time - Date.now(), report.time - sent] };
  } catch (error) {
    return obstacleOf(error);
  }
}

function obstacleOf(error: unknown): Obstacle {
  if (!(error instanceof RequestError)) throw error;
  if (error instanceof TransportError) {
    const { reason, tls } = error;
    if (tls === undefined || tls === 'plain')
      return obstacle(
        `The address does not respond: ${reason}.`,
        'Start the node, or open its API port to this machine.',
      );
    const refusal = `The certificate cannot be verified, so no token was sent: ${reason.replace(/.*x509: /, '')}.`;
    const remedy = 'Install a valid certificate for this name and send SIGHUP, or add its CA to -ca-cert.';
    return { problem: CERTIFICATES[tls === 'expired' ? 'stop' : 'unknown'](refusal, remedy) };
  }
  const status = error instanceof ApiError ? error.status : undefined;
  const cause =
    error instanceof ApiError ? decodedErrors(error.body)?.join('; ') || `HTTP ${status}` : error.message;
  if (status === 403) {
    const remedy =
      'It must be valid on that cluster, with update and sudo on sys/replication/dr/doctor/*. Check that replication has caught up.';
    return { problem: TOKEN.unknown('The node refuses the token.', remedy) };
  }
  return obstacle(`The node gave no report: ${cause}.`, 'Run "holdfast status" there, and read its log.');
}
