/**
 * Surveys the deployment for `operator dr doctor`, with a report from every node. A visit is one request for a node's report, with
 * the measured offset of its clock. Requests follow no redirect, so a token is sent only to an address that was verified.
 */
import { finding } from '@holdfast/api/doctor/findings';
import { authorityOf, NODE_HEADER, type NodeReport } from '@holdfast/api/doctor/report';
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { Examiner } from '@holdfast/api/survey/examine';
import type { Examination, Survey, Visit } from '@holdfast/api/survey/survey';
import type { Obstacle } from '@holdfast/api/survey/token-rule';
import type { Client } from '../../../../client/client.ts';
import { DR_STATUS } from '../../../../client/dr-status.ts';
import { ApiError, decodedErrors, TransportError } from '../../../../client/errors.ts';
import type { BaseCall } from '../../../../command.ts';
import { RequestError } from '../../../../failure.ts';
import { clientAt, healthOf } from '../other-nodes.ts';
import { toPlain } from '../responses.ts';
import { readDeployment, readerOf } from '../survey.ts';

export type Options = Pick<Examiner, 'addresses' | 'onCallToken'>;

const HEALTH_MS_MAX = 10_000;
/** A node waits up to 5 s for each of DNS, route and TLS, and 10 s for a backup destination. */
const REPORT_MS_MAX = 40_000;

/** Runs the doctor on every node. `role` is that of the cluster of the addressed node, if that gave a report. */
export async function examineDeployment(
  call: BaseCall,
  given: Client,
  options: Options,
): Promise<Pick<Survey, 'sites' | keyof Examination> & { readonly role?: NodeReport['role'] }> {
  const client = given.forPreflight().with({ followRedirects: false });
  const first = await visit(client, options);
  if ('problem' in first) {
    const node = authorityOf(client.addressText);
    return { sites: [], missing: [{ ...first, node, cluster_name: '', cluster_id: '' }] };
  }
  const { role } = first.report;
  if (role === 'none') return { sites: [], role };
  const status = await readerOf(client)<AnyStatus>(DR_STATUS);
  const survey = await readDeployment(call, client, status ?? new RequestError('no status'), {
    ...options,
    first,
    health: (address) => healthOf(clientAt(client, address, '', HEALTH_MS_MAX), address).catch(obstacleOf),
    report(address, token, behind) {
      const there = clientAt(client, address, token, REPORT_MS_MAX);
      return visit(behind === undefined ? there : there.with({ headers: [[NODE_HEADER, behind]] }), options);
    },
  });
  return { ...survey, role };
}

async function visit(client: Client, { onCallToken }: Options): Promise<Visit | Obstacle> {
  const sent = Date.now();
  try {
    const body = onCallToken === '' ? {} : { on_call_token: onCallToken };
    const secret = await client.write('sys/replication/dr/doctor/node', body);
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
    if (tls === undefined || tls === 'plain') return { problem: finding('no-response', { cause: reason }) };
    const cause = reason.replace(/.*x509: /, '');
    return {
      problem: finding(tls === 'expired' ? 'certificate-expired' : 'certificate-unverified', { cause }),
    };
  }
  const status = error instanceof ApiError ? error.status : undefined;
  const cause =
    error instanceof ApiError ? decodedErrors(error.body)?.join('; ') || `HTTP ${status}` : error.message;
  return { problem: status === 403 ? finding('token-refused') : finding('no-report', { cause }) };
}
