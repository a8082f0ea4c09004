/** The fields of a declared endpoint. */

import { type ReactNode, useEffect, useRef } from 'react';
import { FieldInput } from './field-input.tsx';
import type { FieldGroup } from './groups.ts';
import { referenceOf } from './references.ts';
import type { EndpointFormState } from './use-endpoint-form.ts';

/** How a page labels and arranges the fields, by field name. */
export type FieldLayout = {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly help?: Readonly<Record<string, string>>;
  readonly required?: readonly string[];
  /** Fields that are folded away under "More options". */
  readonly more?: readonly string[];
  /** Fields that are grouped under a title, below the others. */
  readonly groups?: readonly FieldGroup[];
  /** Fields that the page shows in a way of its own. */
  readonly elsewhere?: readonly string[];
};

/** The fields alone, for forms whose button is elsewhere (dialogs). */
export function FormFields({
  form,
  labels = {},
  help = {},
  required = [],
  more = [],
  groups = [],
  elsewhere = [],
}: FieldLayout & { readonly form: EndpointFormState }) {
  const frame = useRef<HTMLDivElement>(null);
  const wrong = Object.keys(form.errors).length > 0;
  // biome-ignore lint/correctness/useExhaustiveDependencies: only sending moves the focus, typing does not
  useEffect(() => {
    if (wrong) frame.current?.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus();
  }, [form.attempts]);
  const input = (name: string): ReactNode => {
    const found = form.fields.find((entry) => entry.name === name);
    if (found === undefined) return null;
    return (
      <FieldInput
        key={name}
        name={name}
        field={found.field}
        value={form.typed[name] ?? ''}
        onChange={(value) => form.type(name, value)}
        error={form.errors[name]}
        label={labels[name]}
        help={help[name]}
        required={required.includes(name)}
        reference={referenceOf(form.origin, name, found.field, form.typed)}
      />
    );
  };
  const names = form.fields.map((entry) => entry.name).filter((name) => !elsewhere.includes(name));
  const all: readonly FieldGroup[] = [
    ...groups,
    { title: 'More options', folded: true, names: names.filter((name) => more.includes(name)) },
  ];
  const grouped = new Set(all.flatMap((group) => group.names));
  // Long forms use columns where there is enough space.
  const frameClass = groups.length > 0 ? 'fields' : 'stack';
  return (
    <div className="stack" ref={frame}>
      <div className={frameClass}>{names.filter((name) => !grouped.has(name)).map(input)}</div>
      {all
        .filter((group) => group.names.length > 0)
        .map((group) =>
          group.folded ? (
            <details
              key={group.title}
              className="more"
              open={group.names.some((name) => form.errors[name] !== undefined) || undefined}
            >
              <summary>{group.title}</summary>
              <div className={frameClass}>{group.names.map(input)}</div>
            </details>
          ) : (
            <fieldset key={group.title} className="field-group fields">
              <legend>{group.title}</legend>
              {group.names.map(input)}
            </fieldset>
          ),
        )}
    </div>
  );
}
