/**
 * The settings with which a request lists, loads or restores files. Every request to S3 reveals the access key ID and the session
 * token to the endpoint, so the caller cannot choose the endpoint for credentials that are not its own.
 */
import { badRequest, Refusal } from '../base/refusal.ts';
import type { Caller } from '../model/logical/context.ts';
import { DEFAULTS, mergeSettings, NO_KEYS, type Settings, usesPathStyle } from './settings.ts';
import type { SourceRequest } from './source.ts';

const CONFIG = 'sys/replication/dr/backup/config';
const AWS_REGION = /^[a-z]{2,4}(?:-[a-z]+)+-\d+$/;

const STORED_KEYS =
  'the stored credentials of a backup are used only at its stored endpoint, with its TLS settings: give aws_access_key_id and aws_secret_access_key too';
const SERVER_KEYS = `permission denied: using the server's own AWS credentials at another endpoint needs "update" and "sudo" on ${CONFIG}/*; give aws_access_key_id and aws_secret_access_key instead`;

/** Returns `stored` with the fields of `request`. `configured` are the settings of all backups. */
export function sourceSettings(
  stored: Settings,
  request: SourceRequest,
  configured: readonly Settings[],
  caller: Caller | undefined,
): Settings {
  const merged = mergeSettings(stored, request);
  if (merged.storage_type === 'local') return merged;
  const isMoved = routeOf(merged) !== routeOf(stored);
  const isGiven = request.aws_access_key_id !== undefined && request.aws_secret_access_key !== undefined;
  if (isMoved && stored.aws_access_key_id !== '' && !isGiven) throw badRequest(STORED_KEYS);
  const settings = isMoved ? mergeSettings({ ...stored, ...NO_KEYS }, request) : merged;
  if (settings.aws_access_key_id !== '') return settings;
  const trusted = [
    { ...DEFAULTS, storage_type: 'aws-s3' },
    ...configured.filter(({ aws_access_key_id }) => aws_access_key_id === ''),
  ];
  if (trusted.some((one) => routeOf(one) === routeOf(settings)) || mayConfigure(caller, request.name))
    return settings;
  throw new Refusal(403, SERVER_KEYS);
}

/**
 * A key that is equal for settings whose requests reach the same party with the same protection. All buckets and regions of AWS
 * are one party.
 */
function routeOf(settings: Settings): string {
  const { storage_type, aws_s3_endpoint, aws_s3_region, aws_s3_bucket } = settings;
  const host =
    aws_s3_endpoint === ''
      ? [AWS_REGION.test(aws_s3_region) ? '' : aws_s3_region]
      : [aws_s3_endpoint.toLowerCase().replace(/\/$/, ''), usesPathStyle(settings) ? '' : aws_s3_bucket];
  return JSON.stringify([storage_type, host, settings.aws_s3_disable_tls, settings.aws_s3_ca_certificate]);
}

/** Whether the caller may configure backups, and so could store any endpoint. */
function mayConfigure(caller: Caller | undefined, name: string | undefined): boolean {
  const path = `${CONFIG}/${name || 'any'}`;
  const decision = caller?.acl.decide({ operation: 'update', path, body: {}, wrapTtlMs: undefined });
  return decision?.allowed === true && decision.sudo;
}
