/** tidy, tidy-status, tidy-cancel and config/auto-tidy. */
import {
  AUTO_TIDY_SETTINGS,
  pkiConfigAutoTidy,
  pkiTidy,
  pkiTidyCancel,
  pkiTidyStatus,
  TIDY_SETTINGS,
} from '@holdfast/api/endpoints/pki-revocation';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration, rfc3339 } from '../../../base/time.ts';
import { type Context, type Route, routes } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { PkiStorage } from './catalog.ts';
import { type Call, shownSettings, withRequested } from './settings.ts';
import { autoTidyConfig, ENABLED_TIME, storedCounts, wakeTidy } from './tidy-job.ts';
import { beginRun, getRun, NO_COUNTS, putRun, type TidySettings } from './tidy-run.ts';

export const tidyRoutes: readonly Route[] = [
  ...routes(pkiTidy, () => ({ update: begin })),
  ...routes(pkiTidyCancel, () => ({ update: cancel })),
  ...routes(pkiTidyStatus, () => ({
    read: withExternalCall({
      prepare: async ({ mount }: Call<typeof pkiTidyStatus>) => mount,
      call: (mount, external) => storedCounts(external, mount),
      handle: async (call, counts) => ({ data: { ...(await status(call)), ...counts } }),
    }),
  })),
  ...routes(pkiConfigAutoTidy, () => ({ read: readConfig, update: configure })),
];

const ONE_OF =
  'Enable at least one tidy operation to be run (tidy_cert_store / tidy_revoked_certs / tidy_revoked_cert_issuer_associations / tidy_expired_issuers / tidy_move_legacy_ca_bundle / tidy_revocation_queue / tidy_cross_cluster_revoked_certs / tidy_acme).';

function hasWork(settings: TidySettings): boolean {
  return Object.entries(settings).some(([name, value]) => name.startsWith('tidy_') && value);
}

function checkBuffers(settings: TidySettings): void {
  for (const [name, value] of Object.entries(settings)) {
    if (name.endsWith('safety_buffer') && Number(value) < 1000)
      throw badRequest(`${name} must be greater than zero`);
  }
}

async function begin(call: Call<typeof pkiTidy>): Promise<Response> {
  const requested = withRequested(TIDY_SETTINGS, defaultsOf(TIDY_SETTINGS), call);
  const settings = {
    ...requested,
    safety_buffer: Math.max(requested.safety_buffer, call.fields.revoked_safety_buffer ?? 0),
    tidy_revoked_certs: requested.tidy_revoked_certs || call.fields.tidy_revocation_list,
  };
  checkBuffers(settings);
  if ((await getRun(call.view))?.state === 'Running')
    return { status: 200, warnings: ['Tidy operation already in progress.'] };
  beginRun(call, settings);
  wakeTidy(call);
  return {
    status: 202,
    warnings: [
      hasWork(settings)
        ? "Tidy operation successfully started. Any information from the operation will be printed to Vault's server logs."
        : `Manual tidy requested but no tidy operations were set. ${ONE_OF}`,
    ],
  };
}

async function cancel(call: Call<typeof pkiTidyCancel>): Promise<Response> {
  const run = await getRun(call.view);
  if (run?.state !== 'Running')
    return { status: 200, warnings: ['Tidy operation cannot be cancelled as none is currently running.'] };
  putRun(call.view, { ...run, state: 'Cancelled', time: call.env.clock.now() });
  return { data: await status(call) };
}

async function status({ view, mount }: Pick<Context, 'view' | 'mount'>): Promise<Json> {
  const run = await getRun(view);
  const blank = [
    ...Object.keys({ ...TIDY_SETTINGS, ...NO_COUNTS }),
    'error',
    'message',
    'time_started',
    'time_finished',
    'last_auto_tidy_finished',
    'current_cert_store_count',
    'current_revoked_cert_count',
  ];
  const inactive = {
    ...Object.fromEntries(blank.map((name) => [name, null])),
    state: 'Inactive',
    internal_backend_uuid: mount.uuid,
  };
  if (run === undefined) return inactive;
  return {
    ...inactive,
    ...shownSettings(TIDY_SETTINGS, run.settings),
    ...run.counts,
    pause_duration: goDuration(run.settings.pause_duration),
    state: run.state,
    time_started: rfc3339(run.startTime),
    last_auto_tidy_finished: rfc3339(run.state === 'Running' ? run.startTime : run.time),
    ...(run.state === 'Running'
      ? { message: `Tidying: ${run.checked} entries checked` }
      : { time_finished: rfc3339(run.time) }),
  };
}

async function readConfig({ view }: PkiStorage): Promise<Response> {
  const config = await autoTidyConfig.get(view);
  return {
    data: { ...shownSettings(AUTO_TIDY_SETTINGS, config), pause_duration: goDuration(config.pause_duration) },
  };
}

async function configure(call: Call<typeof pkiConfigAutoTidy>): Promise<Response> {
  const before = await autoTidyConfig.get(call.view);
  const { tidy_revocation_list, revoked_safety_buffer = 0 } = call.fields;
  const { safety_buffer } = call.given.has('safety_buffer') ? call.fields : before;
  const implied = {
    ...(tidy_revocation_list && { tidy_revoked_certs: true }),
    ...(revoked_safety_buffer > safety_buffer && { safety_buffer: revoked_safety_buffer }),
  };
  const config = await autoTidyConfig.change({
    ...call,
    fields: { ...call.fields, ...implied },
    given: new Set([...call.given, ...Object.keys(implied)]),
  });
  checkBuffers(config);
  if (config.enabled && !hasWork(config))
    throw badRequest(`Auto-tidy enabled but no tidy operations were requested. ${ONE_OF}`);
  if (config.publish_stored_certificate_count_metrics && !config.maintain_stored_certificate_counts)
    throw badRequest(
      'Can not publish a running storage metrics count to metrics without first maintaining that count.  Enable `maintain_stored_certificate_counts` to enable `publish_stored_certificate_count_metrics`.',
    );
  if (config.max_startup_backoff_duration < config.min_startup_backoff_duration)
    throw badRequest('max_startup_backoff_duration must be greater or equal to min_startup_backoff_duration');
  if (config.enabled && !before.enabled) putJson(call.view, ENABLED_TIME, call.env.clock.now());
  wakeTidy(call);
  return readConfig(call);
}
