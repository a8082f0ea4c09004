/**
 * Shows the caveats of recovering items from a backup, for a dry run or the real run: the credentials and permissions that work
 * again because they are recovered ("regain access"), and the items that are left out.
 */
import '../../components/daily.css';
import type { Deletion, LeftOut, Recovery } from '@holdfast/api/recovery';
import { firstOfSeries, leftOut, leftOutCount } from '@holdfast/api/recovery-outcome';
import { ItemTable } from '../../components/item-table.tsx';
import { Notice, Tag, type Tone } from '../../components/page.tsx';
import { countedText, utcText } from '../../components/time.ts';

const CAUSES: Readonly<Record<LeftOut['cause'], { readonly text: string; readonly tone: Tone }>> = {
  unrecoverable: { text: 'Not recoverable', tone: 'danger' },
  kept: { text: 'Later change kept', tone: 'neutral' },
  newer: { text: 'Created later', tone: 'neutral' },
};

export function regainsText({ regains_count = 0, dry_run }: Recovery): string {
  return regains_count === 0
    ? ''
    : `${countedText(regains_count, 'item')} ${dry_run ? 'will regain' : 'regained'} access.`;
}

export function Regains({ run }: { readonly run: Recovery }) {
  const { regains = [], regains_count = 0 } = run;
  if (regains_count === 0) return null;
  return (
    <>
      <Notice tone="warning" title={regainsText(run)}>
        <p>If access was removed on purpose, remove it again after the recovery.</p>
      </Notice>
      <ItemTable label="Regains access" scope="regains-" items={regains} text={({ path }) => path}>
        {({ path, kind, reason }) => ({
          key: `${kind} ${path} ${reason}`,
          'Regains access': <strong className="wide-name">{path}</strong>,
          Kind: kind,
          Reason: reason,
        })}
      </ItemTable>
      <Unlisted count={regains_count - regains.length} />
    </>
  );
}

export function LeftOutItems({ run }: { readonly run: Recovery }) {
  const items = leftOut(run);
  if (leftOutCount(run) === 0) return null;
  return (
    <>
      <ItemTable
        label="Left out"
        scope="left-out-"
        items={items}
        text={({ path, cause }) => `${path} ${CAUSES[cause].text}`}
      >
        {({ path, kind, cause, reason }) => ({
          key: `${kind} ${path} ${reason}`,
          'Left out': <strong className="wide-name">{path}</strong>,
          Kind: kind,
          Cause: (
            <>
              <Tag tone={CAUSES[cause].tone}>{CAUSES[cause].text}</Tag>
              {reason && <span className="help block">{reason}</span>}
            </>
          ),
        })}
      </ItemTable>
      <Unlisted count={leftOutCount(run) - items.length} />
    </>
  );
}

/**
 * Warns, when a namespace is recovered, that some of its contents had been deleted before the snapshot was taken. It suggests a
 * time before the latest series of those deletions began.
 */
export function DeletedEarlier({ earlier }: { readonly earlier: readonly Deletion[] }) {
  const first = firstOfSeries(earlier);
  if (first === undefined) return null;
  return (
    <Notice tone="warning" title="These were deleted earlier, so the snapshot does not have them.">
      <ul>
        {earlier.map(({ path, time }) => (
          <li key={path}>
            <code>{path}</code>, deleted at {utcText(time)}
          </li>
        ))}
      </ul>
      <p>
        Recover each of them after the namespace, or choose the time <code>{first.existed_at}</code>, just
        before {first.path} was deleted.
      </p>
    </Notice>
  );
}

export function Unlisted({ count }: { readonly count: number }) {
  return count > 0 ? <p className="help">Not listed: {countedText(count, 'more item')}.</p> : null;
}
