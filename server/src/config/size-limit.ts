/** `audit_log_max_size`: a number of bytes, or a percentage of the file system. */
import { parseSize } from './block-reader.ts';
import type { Findings, Positioned } from './findings.ts';

export type SizeLimit = { readonly bytes: number } | { readonly percent: number };

export const AUDIT_LIMIT = { setting: 'audit_log_max_size', variable: 'VAULT_AUDIT_LOG_MAX_SIZE' } as const;

/** A smaller limit is probably a number without its unit. */
const BYTES_MIN = 1024 * 1024;
const PERCENT_MAX = 90;

/** Reads the limit. The variable overrides the setting. Undefined if there is no limit. */
export function auditLimitOf(
  setting: Positioned<string> | undefined,
  variable: string | undefined,
  findings: Findings,
): SizeLimit | undefined {
  const text = (variable || setting?.value || '0').trim();
  if (variable && setting !== undefined && setting.value.trim() !== text)
    findings.warning(
      setting.place,
      `"${AUDIT_LIMIT.setting}" has no effect: ${AUDIT_LIMIT.variable} overrides it`,
    );
  const percent = Number(/^(\d+(?:\.\d+)?) ?%$/.exec(text)?.[1]);
  const bytes = parseSize(text) ?? Number.NaN;
  if (percent > 0 && percent <= PERCENT_MAX) return { percent };
  if (bytes >= BYTES_MIN) return { bytes };
  if (bytes !== 0)
    findings.problem(
      variable ? undefined : setting?.place,
      `${variable ? AUDIT_LIMIT.variable : `"${AUDIT_LIMIT.setting}"`} must be a size from "1MiB", a percentage up to "${PERCENT_MAX}%", or 0, not "${text}"`,
    );
  return undefined;
}
