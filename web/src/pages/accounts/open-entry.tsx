/** For a token that may use a role but not list the roles. */
import { type FormEvent, useState } from 'react';
import { Button } from '../../components/button.tsx';
import { SelectField, TextField } from '../../components/field.tsx';
import { Card } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { checkPath } from '../secrets/path.ts';
import { type Engine, type Kind, kindOf, showPlace } from './engine.ts';

type Props = {
  readonly engine: Engine;
  readonly mount: string;
  readonly kind: Kind;
  readonly folder: string;
};

export function OpenEntry({ engine, mount, kind, folder }: Props) {
  const go = useGo();
  const [tab, setTab] = useState(kind.credentialsTab ?? kind.tab);
  const [typed, setTyped] = useState(folder);
  const name = typed.trim();
  const wrong = name === folder ? 'Enter a name.' : checkPath(name);
  const open = (event: FormEvent): void => {
    event.preventDefault();
    if (wrong === undefined) go(showPlace(engine, { mount, name }, kindOf(engine, tab)));
  };
  return (
    <Card title="Open a role by its name">
      <form className="stack" onSubmit={open}>
        <SelectField
          label="Type"
          value={tab}
          onChange={setTab}
          options={engine.kinds.map((one) => ({ value: one.tab, label: one.many }))}
        />
        <TextField
          label="Name"
          value={typed}
          onChange={setTyped}
          error={name === folder ? undefined : wrong}
          help="A policy may let you get the credentials of a role although you may not list the roles."
        />
        <div className="form-actions">
          <Button type="submit" kind="primary" why={wrong} whyHidden>
            Open
          </Button>
        </div>
      </form>
    </Card>
  );
}
