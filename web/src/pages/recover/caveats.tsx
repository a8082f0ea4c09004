/**
 * Shows the caveats of recovering items from a backup, for a dry run or the real run: the credentials and permissions that work
 * again because they are recovered ("regain access"), and the items that are left out.
 */
import '../../components/daily.css';
import type { Deletion, LeftOut, Recovery } from '@holdfast/api/recovery';
import { firstOfSeries, leftOut, leftOutCount } from '@holdfast/api/recovery-outcome';
import { Filtered } from '../../components/filtered.tsx';
import { Notice, Table, Tag, type Tone } from '../../components/page.tsx';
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
      <Filtered label="Regains access" scope="regains-" items={regains} text={({ path }) => path}>
        {(shown) => (
          <Table label="Regains access" columns={['Regains access', 'Kind', 'Reason']}>
            {shown.map(({ path, kind, reason }) => (
              <tr key={`${kind} ${path} ${reason}`}>
                <td>
                  <strong className="wide-name">{path}</strong>
                </td>
                <td>{kind}</td>
                <td>{reason}</td>
              </tr>
            ))}
          </Table>
        )}
      </Filtered>
      <Unlisted count={regains_count - regains.length} />
    </>
  );
}

export function LeftOutItems({ run }: { readonly run: Recovery }) {
  const items = leftOut(run);
  if (leftOutCount(run) === 0) return null;
  return (
    <>
      <Filtered
        label="Left out"
        scope="left-out-"
        items={items}
        text={({ path, cause }) => `${path} ${CAUSES[cause].text}`}
      >
        {(shown) => (
          <Table label="Left out" columns={['Left out', 'Kind', 'Cause']}>
            {shown.map(({ path, kind, cause, reason }) => (
              <tr key={`${kind} ${path} ${reason}`}>
                <td>
                  <strong className="wide-name">{path}</strong>
                </td>
                <td>{kind}</td>
                <td>
                  <Tag tone={CAUSES[cause].tone}>{CAUSES[cause].text}</Tag>
                  {reason && <span className="help block">{reason}</span>}
                </td>
              </tr>
            ))}
          </Table>
        )}
      </Filtered>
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
