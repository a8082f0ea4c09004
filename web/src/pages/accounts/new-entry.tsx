/**
 * Creates an entry, such as a role, in a database, LDAP or AWS engine. It adds a name field to the engine's own form, and refuses
 * a name that is in use.
 */
import { type ReactNode, useState } from 'react';
import type { Json } from '../../api/call.ts';
import { itemExists } from '../../api/item-exists.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Warnings } from '../../components/page.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { type Engine, type EntryForm, type Kind, showRoute } from './engine.ts';

type Props<K extends Kind> = {
  readonly engine: Engine<K>;
  readonly Form: EntryForm<K>;
  readonly mount: string;
  readonly kind: K;
  readonly data: Json;
  /** Content to show above the name field. */
  readonly children?: ReactNode;
};

export function NewEntry<K extends Kind>({ engine, Form, mount, kind, data, children }: Props<K>) {
  const go = useGo();
  const typed = useDraft('name', '');
  const name = typed.value.trim();
  const route = showRoute(engine, { mount, name }, kind);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  if (warnings.length > 0) {
    return (
      <>
        <Warnings lines={warnings} />
        <div>
          <ButtonLink to={route} kind="primary">
            Open the new {kind.one}
          </ButtonLink>
        </div>
      </>
    );
  }
  return (
    <Form
      {...{ mount, name, kind, data }}
      submit={`Create ${kind.one}`}
      why={name === '' ? 'Enter a name.' : undefined}
      before={async () => {
        if (await itemExists(kind.item, { name }, { mount }))
          throw new Error(`A ${kind.one} named "${name}" already exists.`);
      }}
      onDone={(answer) => {
        typed.saved();
        if (answer.warnings.length > 0) setWarnings(answer.warnings);
        else go(route);
      }}
      cancel={<ButtonLink to={engine.route(mount, kind.tab)}>Cancel</ButtonLink>}
    >
      {children}
      <TextField label="Name" value={typed.value} onChange={typed.set} />
    </Form>
  );
}
