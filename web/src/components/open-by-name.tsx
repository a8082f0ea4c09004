/** A form that opens an item by name, for a token that may use items but not list them. */
import { type FormEvent, useState } from 'react';
import { useGo } from '../leaving/use-go.ts';
import { Button } from './button.tsx';
import { TextField } from './field.tsx';
import { useSending } from './use-sending.ts';

export function OpenByName({
  title,
  label,
  help,
  check,
  placeOf,
}: {
  readonly title: string;
  readonly label: string;
  readonly help: string;
  /** Why the text is not a name. */
  readonly check: (name: string) => string | undefined;
  /** Resolves to the route of the named item, or to undefined if the token has no access to it. */
  readonly placeOf: (name: string) => Promise<string | undefined>;
}) {
  const go = useGo();
  const { busy, send } = useSending();
  const [typed, setTyped] = useState('');
  const [deniedName, setDeniedName] = useState<string>();
  const name = typed.trim();
  const wrong = name === '' ? `Enter a ${label.toLowerCase()}.` : check(name);
  const open = (event: FormEvent): void => {
    event.preventDefault();
    if (wrong !== undefined) return;
    void send(async () => {
      const route = await placeOf(name);
      if (route === undefined) setDeniedName(name);
      else go(route);
    });
  };
  const error = deniedName === name ? `Your policies do not include ${name}.` : wrong;
  return (
    <form className="stack" onSubmit={open}>
      <p>{title}.</p>
      <TextField
        label={label}
        value={typed}
        onChange={setTyped}
        error={name === '' ? undefined : error}
        help={help}
      />
      <div className="form-actions">
        <Button type="submit" busy={busy} why={wrong} whyHidden>
          Open
        </Button>
      </div>
    </form>
  );
}
