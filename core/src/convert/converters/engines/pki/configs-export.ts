/**
 * Exports the configuration of a PKI mount to Vault or OpenBao (the target). Each of the two ignores the fields that only the
 * other has.
 */

import { acmeConfig } from '../../../../backends/engines/pki/acme/config.ts';
import { crlConfig } from '../../../../backends/engines/pki/crl-store.ts';
import { autoTidyConfig, ENABLED_TIME } from '../../../../backends/engines/pki/tidy-job.ts';
import { getRun } from '../../../../backends/engines/pki/tidy-run.ts';
import { clusterConfig, urlConfig } from '../../../../backends/engines/pki/urls.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { isSplit } from '../../../../model/mounts/split-view.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import type { ExportItem, ExportSection } from '../../../contract/exporter.ts';
import { asDuration, fieldsOf, goTimeOf, omitted, sameNames } from '../../../contract/fields.ts';
import { entrySection } from '../../entry-section.ts';

/** OpenBao's fixed limit: 90 days. */
const ACME_TTL_MS = 90 * 24 * 3_600_000;
const ACME_HEADERS = ['Replay-Nonce', 'Link', 'Location'];
/** OpenBao's default. */
const TIDY_PAGE_SIZE = 1000;

const ENTERPRISE_ONLY = 'only Vault Enterprise has it';
const SET_SWITCHES = ['unified_crl', 'unified_crl_on_existing_paths', 'cross_cluster_revocation'] as const;
const ENTERPRISE_TIDY = [
  'tidy_cert_metadata',
  'tidy_revocation_queue',
  'tidy_cross_cluster_revoked_certs',
  'tidy_cmpv2_nonce_store',
] as const;

export const configExports: readonly ExportSection[] = [
  entrySection({ keys: 'config/cluster' }, 'nothing', async ({ view }) =>
    fieldsOf(await clusterConfig.get(view), sameNames('path', 'aia_path')),
  ),
  // Without its URLs, clients would not look for the revocation of a new certificate.
  entrySection({ keys: 'config/urls', target: 'urls' }, 'mount', urlFields),
  { keys: 'config/crl', skipped: 'exported for every mount, because Vault has other defaults' },
  { keys: 'config/acme', path: 'config/acme', export: exportAcmeConfig, ifLeftOut: 'nothing' },
  { keys: 'config/auto-tidy', path: 'config/auto-tidy', export: exportAutoTidy, ifLeftOut: 'nothing' },
  { keys: ENABLED_TIME, skipped: 'exported with config/auto-tidy' },
  { keys: 'tidy/run', skipped: 'the progress of tidy on this cluster' },
];

export async function exportCrlConfig(item: ExportItem): Promise<void> {
  const config = await crlConfig.get(item.view);
  const fields = fieldsOf(config, {
    ...sameNames('expiry', 'disable', 'auto_rebuild', 'auto_rebuild_grace_period'),
    ...sameNames('enable_delta', 'delta_rebuild_interval', 'ocsp_disable', 'ocsp_expiry'),
    max_crl_entries: (limit) => ({ max_crl_entries: limit || -1 }),
    ...omitted(ENTERPRISE_ONLY, ...SET_SWITCHES),
  });
  item.put('config/crl', { ...fields, version: 2 });
  item.verify('config/crl', {
    except: [...SET_SWITCHES, ...(config.max_crl_entries === 0 ? ['max_crl_entries'] : [])],
  });
  if (item.target.product === 'openbao' && config.max_crl_entries > 0)
    item.report('note', 'OpenBao has no max_crl_entries, and builds a CRL of any length', 'config/crl');
  if (config.unified_crl || config.cross_cluster_revocation)
    item.report(
      'note',
      'the target has no unified-crl, unified-ocsp or cross-cluster revocation; its crl and ocsp cover all revocations that this cluster knows',
      'config/crl',
    );
  if (isSplit(item.view))
    item.report(
      'note',
      'the certificates and ACME accounts of other clusters are not exported, and their revocations only with unified_crl',
      'certs',
    );
}

async function urlFields({ view }: ExportItem): Promise<Json> {
  return fieldsOf(await urlConfig.get(view), {
    ...sameNames('issuing_certificates', 'crl_distribution_points', 'delta_crl_distribution_points'),
    ...sameNames('ocsp_servers', 'enable_templating'),
  });
}

async function exportAcmeConfig(item: ExportItem): Promise<void> {
  const config = await acmeConfig.get(item.view);
  const isOpenBao = item.target.product === 'openbao';
  const ignored = Object.entries({
    challenge_permitted_ip_ranges: config.challenge_permitted_ip_ranges.length > 0,
    challenge_excluded_ip_ranges: config.challenge_excluded_ip_ranges.length > 0,
    max_ttl: config.max_ttl < ACME_TTL_MS,
  }).flatMap(([name, restricts]) => (isOpenBao && restricts ? [name] : []));
  const fields = fieldsOf(config, {
    enabled: (enabled) => ({ enabled: enabled && ignored.length === 0 }),
    eab_policy: 'eab_policy_name',
    ...sameNames('default_directory_policy', 'allowed_roles', 'allow_role_ext_key_usage', 'dns_resolver'),
    allowed_issuers: 'allowed_issuers=',
    ...sameNames('challenge_permitted_ip_ranges', 'challenge_excluded_ip_ranges'),
    max_ttl: asDuration('max_ttl'),
  });
  item.put('config/acme', fields);
  item.verify('config/acme', { except: ignored.length > 0 ? ['enabled'] : [] });
  if (ignored.length > 0) {
    const text = `OpenBao has no ${ignored.join(' or ')}, so ACME is disabled there; enable it if you can do without`;
    return item.report(config.enabled ? 'loss' : 'note', text);
  }
  if (!config.enabled) return;
  if (isOpenBao && config.max_ttl > ACME_TTL_MS)
    item.report('note', 'OpenBao limits ACME certificates to 90 days');
  if (config.challenge_permitted_ip_ranges.length === 0)
    item.report(
      'warning',
      'the target may validate challenges at loopback and link-local addresses; restrict its outgoing connections',
    );
  const allowed = item.mount.entry.config.allowedResponseHeaders.map((name) => name.toLowerCase());
  if (!ACME_HEADERS.every((name) => allowed.includes(name.toLowerCase())))
    item.report(
      'note',
      `ACME clients fail on the target until you tune the mount with allowed_response_headers=${ACME_HEADERS.join()}`,
    );
}

async function exportAutoTidy(item: ExportItem): Promise<void> {
  const fields = fieldsOf(await autoTidyConfig.get(item.view), {
    ...sameNames('enabled', 'tidy_cert_store', 'tidy_revoked_certs', 'tidy_revoked_cert_issuer_associations'),
    interval_duration: asDuration('interval_duration'),
    ...sameNames('tidy_expired_issuers', 'tidy_acme', 'tidy_move_legacy_ca_bundle'),
    ...omitted(ENTERPRISE_ONLY, ...ENTERPRISE_TIDY),
    safety_buffer: asDuration('safety_buffer'),
    issuer_safety_buffer: asDuration('issuer_safety_buffer'),
    acme_account_safety_buffer: asDuration('acme_account_safety_buffer'),
    revocation_queue_safety_buffer: asDuration('revocation_queue_safety_buffer'),
    pause_duration: asDuration('pause_duration'),
    min_startup_backoff_duration: asDuration('min_startup_backoff_duration'),
    max_startup_backoff_duration: asDuration('max_startup_backoff_duration'),
    ...sameNames('maintain_stored_certificate_counts', 'publish_stored_certificate_count_metrics'),
  });
  const isOpenBao = item.target.product === 'openbao';
  item.put('config/auto-tidy', { ...fields, ...(isOpenBao && { page_size: TIDY_PAGE_SIZE }) });
  item.verify('config/auto-tidy', { except: ENTERPRISE_TIDY });
  const lastRun = Math.max(
    (await getJson<number>(item.view, ENABLED_TIME)) ?? 0,
    (await getRun(item.view))?.time ?? 0,
  );
  if (!isOpenBao && lastRun > 0) item.put('config/auto-tidy-last-run', { LastRunTime: goTimeOf(lastRun) });
}
