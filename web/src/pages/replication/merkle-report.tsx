/** Draws the result of a Merkle index check. */
import '../../components/daily.css';
import { useId } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { Card, Rows, Tag, Warnings } from '../../components/page.tsx';
import { agoText, numberText, utcText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { type CheckedTree, type CheckReport, PAGES, parseCheckReport } from './check-report.ts';

const KIND: Readonly<Record<CheckedTree['kind'], { readonly title: string; readonly help: string }>> = {
  replicated: { title: 'Shared data', help: 'Data that is replicated to all clusters of the set.' },
  local: { title: 'Local data', help: "Data that is replicated only to this cluster's DR secondaries." },
};

/** The warnings of a repair, and the report if it was a check. */
export function RepairOutcome({ answer }: { readonly answer: ApiResponse | undefined }) {
  const report = answer && parseCheckReport(answer.data);
  return (
    <>
      <Warnings lines={answer?.warnings ?? []} done={answer !== undefined && report === undefined} />
      {report && <MerkleReport report={report} />}
    </>
  );
}

function MerkleReport({ report }: { readonly report: CheckReport }) {
  const now = useNow();
  const pages = report.trees.reduce((sum, tree) => sum + tree.pages.length, 0);
  return (
    <Card
      title="Result of the check"
      actions={
        <Tag tone={report.damaged ? 'danger' : 'success'}>
          {report.damaged ? 'The index differs from the data' : 'The index matches the data'}
        </Tag>
      }
    >
      <p role="status">
        {report.damaged
          ? `${numberText(pages)} pages of the index do not match the stored data. They are being repaired from an intact copy, if one exists.`
          : 'Every entry of the Merkle tree was recomputed from the stored data, and matches.'}{' '}
        {report.checked !== '' && (
          <span className="muted">
            Checked {agoText(report.checked, now)} ({utcText(report.checked)}).
          </span>
        )}
      </p>
      <div className="grid">
        {report.trees.map((tree) => (
          <Tree key={tree.kind} tree={tree} />
        ))}
      </div>
    </Card>
  );
}

function Tree({ tree }: { readonly tree: CheckedTree }) {
  const { title, help } = KIND[tree.kind];
  const parts = tree.pages.reduce((sum, page) => sum + page.parts, 0);
  return (
    <section className="checked-tree">
      <h3>
        {title} <Tag tone={tree.damaged ? 'danger' : 'success'}>{tree.damaged ? 'Differs' : 'Equal'}</Tag>
      </h3>
      <PageMap tree={tree} label={title} />
      <Rows
        rows={[
          { term: 'Merkle root', value: tree.root && <code>{tree.root}</code>, help },
          {
            term: 'Pages that differ',
            value: `${numberText(tree.pages.length)} of ${PAGES}${parts === 0 ? '' : `, ${numberText(parts)} parts of them`}`,
          },
        ]}
      />
    </section>
  );
}

const COLUMNS = 32;

/** One square per page of the index, in order; those that differ are marked. The numbers are listed below it. */
function PageMap({ tree, label }: { readonly tree: CheckedTree; readonly label: string }) {
  const id = useId();
  const damaged = new Set(tree.pages.map(({ page }) => page));
  return (
    <svg
      className="page-map"
      viewBox={`0 0 ${COLUMNS * 10} ${(PAGES / COLUMNS) * 10}`}
      role="img"
      aria-labelledby={id}
    >
      <title id={id}>{`${label}: ${damaged.size} of ${PAGES} pages differ`}</title>
      {Array.from({ length: PAGES }, (_, page) => (
        <rect
          // biome-ignore lint/suspicious/noArrayIndexKey: a page is its number
          key={page}
          className={damaged.has(page) ? 'differs' : undefined}
          x={(page % COLUMNS) * 10 + 1}
          y={Math.floor(page / COLUMNS) * 10 + 1}
          width={8}
          height={8}
          rx={1.5}
        />
      ))}
    </svg>
  );
}
