/** Formats a drill record as text. */
import type { DrillRecord } from '@holdfast/api/drill';
import { columns, table } from '../../../../output/table.ts';

const API_PATHS =
  'A check takes an API path. In KV version 2 that includes data/ after the mount path: secret/data/app.';

export function recordText(record: DrillRecord): string {
  const { cluster_name, time_to_serve_ms, checks } = record;
  const facts = columns([
    ['Drill', record.id],
    ['Finished', record.finished],
    ['Copy', `${record.entries} entries up to WAL index ${record.index}, in ${record.copy_ms} ms`],
    ['Merkle root', record.root],
    ['Time to serve', time_to_serve_ms === 0 ? '' : `${time_to_serve_ms} ms`],
    ['Blocked outbound calls', `${record.blocked_calls}`],
    ...record.warnings.map((warning) => ['Warning', warning]),
  ]);
  const rows = checks.map(({ name, passed, detail }) => [name, passed ? 'passed' : 'FAILED', detail]);
  const lacksData = checks.some(
    ({ name, detail }) => detail.startsWith('status 404 instead') && !name.includes('/data/'),
  );
  return [
    record.passed
      ? `The drill passed: a copy of ${cluster_name} served requests after ${time_to_serve_ms} ms.`
      : `The drill of ${cluster_name} FAILED: ${record.error}.`,
    facts,
    ...(rows.length > 0 ? [table([['Check', 'Result', 'Detail'], ...rows])] : []),
    ...(lacksData ? [API_PATHS] : []),
  ].join('\n\n');
}
