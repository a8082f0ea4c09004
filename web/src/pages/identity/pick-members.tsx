/** Chooses entities or groups by their names, where the API wants ids. */
import '../../components/daily.css';
import type { ReactNode } from 'react';
import { Button } from '../../components/button.tsx';
import { SelectField } from '../../components/field.tsx';
import type { EndpointFormState } from '../../forms/use-endpoint-form.ts';
import { type Member, memberText } from './kinds.ts';

/** Returns the `ids` and `onChange` props that bind `PickMembers` to the list field `name` of a form. */
export function pickedIn(form: EndpointFormState, name: string) {
  return {
    ids: String(form.typed[name] ?? '')
      .split('\n')
      .filter((id) => id !== ''),
    onChange: (ids: readonly string[]) => form.type(name, ids.join('\n')),
  };
}

export function PickMembers({
  label,
  add,
  from,
  ids,
  onChange,
  children,
}: {
  readonly label: string;
  /** The label of the dropdown that adds one. */
  readonly add: string;
  readonly from: readonly Member[];
  readonly ids: readonly string[];
  readonly onChange: (ids: readonly string[]) => void;
  /** Below the list to choose from. */
  readonly children?: ReactNode;
}) {
  const unpicked = from.filter(({ id }) => !ids.includes(id));
  return (
    <fieldset className="field-group">
      <legend>{label}</legend>
      {ids.length === 0 ? (
        <p className="muted">None</p>
      ) : (
        <ul className="picked" aria-label={label}>
          {ids.map((id) => {
            const known = from.find((member) => member.id === id);
            const name = known === undefined ? id : memberText(known);
            return (
              <li key={id} className="picked-member">
                <span>{name}</span>
                <Button
                  kind="quiet"
                  aria-label={`Remove ${name}`}
                  onClick={() => onChange(ids.filter((other) => other !== id))}
                >
                  Remove
                </Button>
              </li>
            );
          })}
        </ul>
      )}
      {unpicked.length > 0 && (
        <SelectField
          label={add}
          value=""
          onChange={(id) => onChange([...ids, id])}
          options={[
            { value: '', label: 'Choose by name' },
            ...unpicked.map((member) => ({ value: member.id, label: memberText(member) })),
          ]}
        />
      )}
      {children}
    </fieldset>
  );
}
