/**
 * Shows the report on converting a Vault or OpenBao snapshot: first the blockers (data that cannot be converted), then the mounts
 * and the differences.
 */
import type { ConversionFinding, ConversionReport } from '@holdfast/api/conversion-report';
import { Button } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Rows, Table } from '../../components/page.tsx';
import { numberText } from '../../components/time.ts';

/** The paths that the user has chosen to leave out of the conversion, in a form that is not sent yet, and their setter. */
export type Excluding = {
  readonly paths: readonly string[];
  readonly set: (paths: readonly string[]) => void;
};

export function Report({
  report,
  excluding,
}: {
  readonly report: ConversionReport;
  readonly excluding: Excluding;
}) {
  const { mounts, blockers, notes, exclusions, omitted } = report;
  const excluded = exclusions.map(({ path, count }) => (count === 0 ? `${path} (matches nothing)` : path));
  return (
    <>
      <FindingTable title="Blockers" findings={blockers} excluding={excluding} />
      <More count={omitted.blockers} />
      <FindingTable title="Kept closed" findings={report.closed?.findings ?? []} />
      <Rows
        rows={[
          { term: 'Source', value: report.product === 'vault' ? 'Vault' : 'OpenBao' },
          { term: 'Items converted', value: numberText(report.converted) },
          { term: 'Exclusions', value: excluded.join(', ') },
        ]}
      />
      <Table label="Mounts" columns={['Mount', 'Type', 'Converted', 'Excluded', 'Failed']}>
        {mounts.map((mount) => (
          <tr key={mount.path}>
            <td>
              <code>{mount.path}</code>
            </td>
            <td>{mount.type}</td>
            <td>{numberText(mount.converted)}</td>
            <td>{numberText(mount.excluded)}</td>
            <td>{numberText(mount.failed)}</td>
          </tr>
        ))}
      </Table>
      <More count={omitted.mounts} />
      <FindingTable title="Differences" findings={notes} />
      <More count={omitted.notes} />
    </>
  );
}

export function FindingTable({
  title,
  findings,
  excluding,
}: {
  readonly title: string;
  readonly findings: readonly ConversionFinding[];
  readonly excluding?: Excluding;
}) {
  if (findings.length === 0) return null;
  return (
    <div className="stack tight">
      <h3>{title}</h3>
      <ItemTable label={title} items={findings}>
        {({ paths, count, text }) => ({
          key: paths[0] + text,
          'Path and reason': (
            <div>
              {paths.map((path) => (
                <p key={path}>
                  <code>{path}</code>
                </p>
              ))}
              <More count={count - paths.length} />
              <p className="help">{text}</p>
            </div>
          ),
          ...(excluding && { 'Accept the loss': <Exclude paths={paths} excluding={excluding} /> }),
        })}
      </ItemTable>
    </div>
  );
}

/** Splits the text into paths, one per line, because a path may contain a comma. */
export function pathsIn(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
}

function Exclude({ paths, excluding }: { readonly paths: readonly string[]; readonly excluding: Excluding }) {
  // The exclusions are one trimmed path per line, and users of the source cluster chose these paths. One with a line break or
  // outer whitespace would exclude other data.
  if (paths.some((path) => path !== path.trim() || /[\r\n]/.test(path))) return 'Use the CLI';
  const isExcluded = paths.every((path) => excluding.paths.includes(path));
  const others = excluding.paths.filter((path) => !paths.includes(path));
  return (
    <Button onClick={() => excluding.set(isExcluded ? others : [...others, ...paths])}>
      {isExcluded ? 'Undo' : 'Exclude'}
    </Button>
  );
}

function More({ count }: { readonly count: number }) {
  return count > 0 && <p className="help">and {numberText(count)} more</p>;
}
