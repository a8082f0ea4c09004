/** Facts of a replication set that both roles show. */
import { type ReindexStatus, UNVERIFIED } from '@holdfast/api/dr-status';
import { Link } from 'wouter';
import type { DrStatus } from '../../cluster/facts.ts';
import { Notice, Progress, type Row, Rows } from '../../components/page.tsx';
import { bytesText, countedText, durationText, numberText } from '../../components/time.ts';
import { promotionText } from './last-promotion.ts';

export function StatusRows({
  dr,
  more = [],
  isCompared = false,
}: {
  readonly dr: DrStatus;
  readonly more?: readonly Row[];
  /** Omits the Merkle root, because the page shows it beside that of the primary. */
  readonly isCompared?: boolean;
}) {
  return (
    <Rows
      rows={[
        { term: 'Build', value: dr.build },
        {
          term: 'Replication set',
          value: <code>{dr.cluster_id}</code>,
          help: 'The same on all clusters of the set.',
        },
        dr.durability_mode !== undefined && {
          term: 'Replication',
          value: dr.durability_mode.summary,
          help: 'While it is semi-synchronous, a write is acknowledged once the DR secondary has it on disk.',
        },
        ...more,
        !isCompared && {
          term: 'Merkle root index',
          value: dr.merkle_root === '' ? 'unknown' : <code>{dr.merkle_root}</code>,
          help: 'A checksum of all stored data. Clusters with the same data have the same one.',
        },
        {
          term: 'Epoch',
          value: numberText(dr.epoch?.counter),
          help: 'Increases with every promotion. The primary with the higher epoch wins.',
        },
        { term: 'Last promotion', value: promotionText(dr.last_promotion) },
        dr.stranded_sets > 0 && {
          term: 'Stranded writes',
          value: <Link href={strandedRoute(dr)}>{countedText(dr.stranded_sets, 'set')}</Link>,
          help: 'Writes of a former primary that never reached the new one.',
        },
      ]}
    />
  );
}

function strandedRoute(dr: DrStatus): string {
  return dr.mode === 'secondary' ? '/dr-secondary/stranded' : '/replication/dr/recovery';
}

/** Shows the progress of a running sync, reindex, or verification of data that the initial sync copied as files. */
export function SyncAndReindexProgress({ dr }: { readonly dr: DrStatus }) {
  const { sync_progress: done = 0, sync_total_keys: total = 0 } = dr.merkle_sync_progress ?? {};
  const copy = dr.initial_copy;
  return (
    <>
      {(dr.merkle_sync_progress !== undefined || dr.sync_round !== undefined) && (
        <Progress label={syncLabel(dr, total)} done={done} total={total} text={syncText(dr, done, total)} />
      )}
      {copy !== undefined && (
        <Notice tone="info" title={`The data is ${UNVERIFIED}`}>
          <p>Every entry is being compared with the Merkle index. A promotion need not wait for that.</p>
          <EntriesProgress label="Verification" done={copy.verified_keys} total={copy.total_keys} />
        </Notice>
      )}
      <Reindexing status={dr} />
    </>
  );
}

/** Shows the progress of a running reindex, from a DR or performance replication status. */
export function Reindexing({ status }: { readonly status: Partial<ReindexStatus> }) {
  const {
    reindex_stage: stage,
    reindex_building_progress: done = 0,
    reindex_building_total: total = 0,
  } = status;
  if (!status.reindex_in_progress) return null;
  return (
    <Notice tone="info" title={`Re-indexing in progress: ${stage}`}>
      <p>The cluster keeps serving requests.</p>
      <EntriesProgress label="Reindex" done={done} total={total} />
    </Notice>
  );
}

function EntriesProgress(props: { readonly label: string; readonly done: number; readonly total: number }) {
  const { done, total } = props;
  const text = `${Math.floor((100 * done) / total)} % of ${numberText(total)} entries · ${numberText(Math.max(0, total - done))} to go`;
  return <Progress {...props} text={total === 0 ? 'counting stored entries' : text} />;
}

/** `total` is 0 while the clusters compare their data. */
function syncLabel({ sync_total_bytes: fileBytes, sync_round: round = 1 }: DrStatus, total: number): string {
  if (fileBytes !== undefined) return `Copying ${bytesText(fileBytes)} of files`;
  return total === 0 ? 'Comparing' : `Sync progress, round ${round}`;
}

/** Formats the progress of a sync: the percentage, the remaining keys, the rate and the estimated time left. */
function syncText(dr: DrStatus, done: number, total: number): string {
  const bytes = dr.sync_bytes ? `${bytesText(dr.sync_bytes)} received` : '';
  if (total === 0) return ['comparing both sides', bytes].filter((part) => part !== '').join(' · ');
  const parts = [
    `${Math.floor((100 * done) / total)} % of ${numberText(total)} keys`,
    `${numberText(Math.max(0, total - done))} to go`,
    dr.sync_keys_per_second === undefined ? '' : `${numberText(dr.sync_keys_per_second)} keys/s`,
    bytes,
    dr.sync_seconds_left === undefined ? '' : `about ${durationText(dr.sync_seconds_left)} left`,
  ];
  return parts.filter((part) => part !== '').join(' · ');
}

export function DamageNotice() {
  return (
    <Notice tone="danger" title="The stored data is damaged" runbook="data-corruption">
      It is repaired automatically if a connected cluster or a backup has an intact copy.
    </Notice>
  );
}
