/** Facts of a replication set that both roles show. */
import { UNVERIFIED } from '@holdfast/api/dr-status';
import { Link } from 'wouter';
import type { DrStatus, ReindexProgress, SyncProgress } from '../../cluster/facts.ts';
import { Notice, Progress, type Row, Rows } from '../../components/page.tsx';
import { bytesText, durationText, numberText } from '../../components/time.ts';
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
          value: <code>{dr.setId}</code>,
          help: 'The same on all clusters of the set.',
        },
        ...(dr.durabilityMode === ''
          ? []
          : [
              {
                term: 'Replication',
                value: dr.durabilityMode,
                help: 'While it is semi-synchronous, a write is acknowledged once the DR secondary has it on disk.',
              },
            ]),
        ...more,
        ...(isCompared
          ? []
          : [
              {
                term: 'Merkle root index',
                value: dr.merkleRoot === '' ? 'unknown' : <code>{dr.merkleRoot}</code>,
                help: 'A checksum of all stored data. Clusters with the same data have the same one.',
              },
            ]),
        {
          term: 'Epoch',
          value: numberText(dr.epoch),
          help: 'Increases with every promotion. The primary with the higher epoch wins.',
        },
        { term: 'Last promotion', value: promotionText(dr.lastPromotion) },
        ...(dr.strandedSets > 0
          ? [
              {
                term: 'Stranded writes',
                value: (
                  <Link
                    href={strandedRoute(dr)}
                  >{`${dr.strandedSets} ${dr.strandedSets === 1 ? 'set' : 'sets'}`}</Link>
                ),
                help: 'Writes of a former primary that never reached the new one.',
              },
            ]
          : []),
      ]}
    />
  );
}

function strandedRoute(dr: DrStatus): string {
  return dr.mode === 'secondary' ? '/dr-secondary/stranded' : '/replication/dr/recovery';
}

/** Shows the progress of a running sync, reindex, or verification of data that the initial sync copied as files. */
export function SyncAndReindexProgress({ dr }: { readonly dr: DrStatus }) {
  return (
    <>
      {dr.sync !== undefined && (
        <Progress
          label={syncLabel(dr.sync)}
          done={dr.sync.done}
          total={dr.sync.total}
          text={syncText(dr.sync)}
        />
      )}
      {dr.unverified !== undefined && (
        <Notice tone="info" title={`The data is ${UNVERIFIED}`}>
          <p>Every entry is being compared with the Merkle index. A promotion need not wait for that.</p>
          <Progress label="Verification" {...dr.unverified} text={entriesText(dr.unverified)} />
        </Notice>
      )}
      <Reindexing progress={dr.reindex} />
    </>
  );
}

export function Reindexing({ progress }: { readonly progress: ReindexProgress | undefined }) {
  if (progress === undefined) return null;
  return (
    <Notice tone="info" title={`Re-indexing in progress: ${progress.stage}`}>
      <p>The cluster keeps serving requests.</p>
      <Progress label="Reindex" done={progress.done} total={progress.total} text={entriesText(progress)} />
    </Notice>
  );
}

function entriesText({ done, total }: Pick<ReindexProgress, 'done' | 'total'>): string {
  if (total === 0) return 'counting stored entries';
  return `${Math.floor((100 * done) / total)} % of ${numberText(total)} entries · ${numberText(Math.max(0, total - done))} to go`;
}

function syncLabel({ total, totalBytes, round }: SyncProgress): string {
  if (totalBytes !== undefined) return `Copying ${bytesText(totalBytes)} of files`;
  return total === 0 ? 'Comparing' : `Sync progress, round ${round}`;
}

/** Formats the progress of a sync: the percentage, the remaining keys, the rate and the estimated time left. */
function syncText(sync: SyncProgress): string {
  const bytes = sync.bytes > 0 ? `${bytesText(sync.bytes)} received` : '';
  if (sync.total === 0) return ['comparing both sides', bytes].filter((part) => part !== '').join(' · ');
  const percent = Math.floor((100 * sync.done) / sync.total);
  const parts = [
    `${percent} % of ${numberText(sync.total)} keys`,
    `${numberText(Math.max(0, sync.total - sync.done))} to go`,
    sync.keysPerSecond === undefined ? '' : `${numberText(sync.keysPerSecond)} keys/s`,
    bytes,
    sync.secondsLeft === undefined ? '' : `about ${durationText(sync.secondsLeft)} left`,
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
