/** sys/metrics: this node's metrics, as Prometheus text or in Vault's JSON format. */
import { sysMetrics } from '@holdfast/api/endpoints/sys-status';
import { utf8 } from '../../base/bytes.ts';
import { Refusal, sealedRefusal } from '../../base/refusal.ts';
import { clusterState, type SystemContext, type SystemHandler, systemRoute } from '../kernel/core.ts';
import { requireToken } from './required-token.ts';
import { gaugeState } from './state-gauges.ts';

/** What Prometheus asks for when it scrapes. */
const PROMETHEUS_ACCEPT = /^application\/openmetrics-text|prometheus\/telemetry/;

const read: SystemHandler<typeof sysMetrics> = async (context) => {
  const { core, fields, request } = context;
  if (!request.listener.unauthenticatedMetrics) await requireAuthentication(context);
  const accepted = PROMETHEUS_ACCEPT.test(request.headers['accept'] ?? '');
  const format = fields.format || (accepted ? 'prometheus' : '');
  if (format !== '' && format !== 'prometheus') {
    const bytes = utf8(`metric response format ${JSON.stringify(format)} unknown`);
    return { status: 400, raw: { contentType: 'text/plain', bytes } };
  }
  gaugeState(core);
  const { contentType, text } = core.metrics(format === '' ? 'json' : 'prometheus');
  return { raw: { contentType, bytes: utf8(text) } };
};

/** Requires a token, as for an ordinary endpoint. It applies unless the listener allows unauthenticated metrics. */
async function requireAuthentication(context: SystemContext): Promise<void> {
  switch (clusterState(context.core)) {
    case 'uninitialized':
    case 'sealed':
      throw sealedRefusal();
    case 'dr-secondary':
      throw new Refusal(400, 'path disabled in replication DR secondary mode');
    case 'active':
    case 'fenced':
      await requireToken(context);
  }
}

export const metricsRoute = systemRoute(sysMetrics, { read });
