/** Shows the differences between two versions of a secret, key by key. */
import { diffLines } from '@holdfast/api/line-diff';
import '../../components/daily.css';
import { kvV2Data } from '@holdfast/api/endpoints/kv-v2';
import { useState } from 'react';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { Card, Empty, ErrorNotice, Loading, Table, Tag, type Tone } from '../../components/page.tsx';
import { type Change, type Difference, diffDocuments, escapedText } from './diff.ts';
import { hasInvisible } from './document.ts';
import type { Mount } from './mounts.ts';
import { versionIn } from './use-secret.ts';

const TONE: Readonly<Record<Change, Tone>> = {
  added: 'success',
  removed: 'danger',
  changed: 'warning',
  same: 'neutral',
};

const WORD: Readonly<Record<Change, string>> = {
  added: 'Added',
  removed: 'Removed',
  changed: 'Changed',
  same: 'Unchanged',
};

export function Comparison({
  mount,
  path,
  from,
  to,
}: {
  readonly mount: Mount;
  readonly path: string;
  readonly from: number;
  /** 0 for the current version. */
  readonly to: number;
}) {
  const before = useRead(kvV2Data, { path, version: from }, { mount: mount.path });
  const after = useRead(kvV2Data, { path, version: to }, { mount: mount.path });
  const left = versionIn(before.answer, true).document;
  const { document: right, version = to } = versionIn(after.answer, true);
  if (before.loading || after.loading) return <Loading what="Loading both versions" />;
  if (left === undefined || right === undefined) {
    return (
      <>
        <ErrorNotice error={before.error} title={`Version ${from} cannot be read`} />
        <ErrorNotice
          error={after.error}
          title={`${to === 0 ? 'The current version' : `Version ${to}`} cannot be read`}
        />
      </>
    );
  }
  return <Differences found={diffDocuments(left, right)} from={from} to={version} />;
}

function Differences({
  found,
  from,
  to,
}: {
  readonly found: readonly Difference[];
  readonly from: number;
  readonly to: number;
}) {
  const [shown, setShown] = useState(false);
  const different = found.filter(({ change }) => change !== 'same').length;
  return (
    <Card
      title={
        different === 0 ? 'No differences' : different === 1 ? '1 key differs' : `${different} keys differ`
      }
      actions={
        <Button aria-pressed={shown} onClick={() => setShown(!shown)}>
          {shown ? 'Hide all values' : 'Show all values'}
        </Button>
      }
    >
      {found.length === 0 ? (
        <Empty title="Both versions have no keys" />
      ) : (
        <Table label="Differences" columns={['Key', 'Change', `From version ${from} to ${to}`]}>
          {found.map((difference) => (
            <tr key={difference.key}>
              <td>
                <span className="wide-name">
                  {hasInvisible(difference.key) ? escapedText(difference.key) : difference.key}
                </span>
              </td>
              <td>
                <Tag tone={TONE[difference.change]}>{WORD[difference.change]}</Tag>
              </td>
              <td>{shown ? <Values difference={difference} /> : <span className="muted">••••••••</span>}</td>
            </tr>
          ))}
        </Table>
      )}
    </Card>
  );
}

/** Shows a line diff. Old lines get a minus and new ones a plus, so that it does not rely on colour. */
function Values({ difference }: { readonly difference: Difference }) {
  const lines =
    difference.before === undefined
      ? (difference.after ?? '').split('\n').map((line) => ({ line, kind: 'come' as const }))
      : difference.after === undefined
        ? difference.before.split('\n').map((line) => ({ line, kind: 'gone' as const }))
        : diffLines(difference.before, difference.after);
  return (
    <span className="diff-text">
      {lines.map(({ line, kind }, at) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: lines have no other identity
        <span key={at} className={kind}>
          {kind === 'gone' ? '− ' : kind === 'come' ? '+ ' : '  '}
          {line}
        </span>
      ))}
    </span>
  );
}
