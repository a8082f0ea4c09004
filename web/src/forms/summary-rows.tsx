/** The stored values of a declared endpoint, labelled as in its form. */
import { Link } from 'wouter';
import type { Json } from '../api/call.ts';
import { type Row, Rows, Tag } from '../components/page.tsx';
import { choiceOf, isGlob, isMissing } from './choices.ts';
import { labelOf } from './labels.ts';
import { formFields } from './model.ts';
import { type Origin, type Reference, referenceOf } from './references.ts';
import { type Setting, settingsOf, type Value } from './summary.ts';
import { useChoices } from './use-choices.ts';
import './forms.css';

export type SummaryProps = Origin & {
  readonly data: Json;
  /** The fields to show, in order. The default is all that a form would show. */
  readonly fields?: readonly string[] | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Rows of the page's own, after those of the fields. */
  readonly facts?: readonly Row[] | undefined;
};

export function SummaryRows({ data, fields, labels, facts = [], ...origin }: SummaryProps) {
  const settings = settingsOf(formFields(origin.endpoint, fields), data);
  const row = ({ name, field, value }: Setting): Row => ({
    term: labels?.[name] ?? labelOf(name, field),
    value: <SettingValue value={value} reference={referenceOf(origin, name, field, data)} />,
  });
  const rows = [...settings.filter(({ isFolded }) => !isFolded).map(row), ...facts];
  const folded = settings.filter(({ isFolded }) => isFolded).map(row);
  return (
    <div className="summary">
      {rows.length > 0 ? <Rows rows={rows} /> : <p className="muted">The defaults apply.</p>}
      {folded.length > 0 && (
        <details className="more">
          <summary>Defaults and unset values ({folded.length})</summary>
          <Rows rows={folded} />
        </details>
      )}
    </div>
  );
}

function SettingValue({
  value,
  reference,
}: {
  readonly value: Value;
  readonly reference: Reference | undefined;
}) {
  if (value.kind === 'unset') return <span className="muted">{value.text}</span>;
  if (value.kind === 'block') return <pre className="summary-block">{value.text}</pre>;
  const items = [...new Set(value.kind === 'list' ? value.items : [value.text])];
  if (reference !== undefined) return <Names reference={reference} names={items} />;
  if (value.kind !== 'list') return value.text;
  return (
    <ul className="summary-items">
      {items.map((item) => (
        <li key={item}>
          <code>{item}</code>
        </li>
      ))}
    </ul>
  );
}

function Names({ reference, names }: { readonly reference: Reference; readonly names: readonly string[] }) {
  const choices = useChoices(reference);
  const shown = (name: string) => {
    if (choices !== undefined && isMissing(reference, choices, name)) {
      return (
        <>
          {name} <Tag tone="warning">does not exist</Tag>
        </>
      );
    }
    const choice = choiceOf(reference, choices ?? [], name);
    const source = choice?.source ?? (reference.sources.length === 1 ? reference.sources[0] : undefined);
    const route = isGlob(reference, name) || reference.unoffered?.includes(name) ? undefined : source?.route;
    // A token that may not list them is unlikely to read them.
    return route === undefined || choices === undefined ? (
      name
    ) : (
      <Link href={route(name)}>{choice?.name ?? name}</Link>
    );
  };
  return (
    <ul className="summary-items">
      {names.map((name) => (
        <li key={name}>{shown(name)}</li>
      ))}
    </ul>
  );
}
