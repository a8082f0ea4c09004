/**
 * A card that shows settings read-only, with an Edit button that replaces them with a form. The URL records which card is being
 * edited: `?edit=settings`.
 */
import './forms.css';
import { Pencil } from 'lucide-react';
import { Fragment, type ReactNode, useEffect, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import type { Json } from '../api/call.ts';
import { Button } from '../components/button.tsx';
import { Card, Notice, Warnings } from '../components/page.tsx';
import { confirmBeforeLeaving, confirmLeaving, UNSAVED } from '../leaving/guards.ts';
import { ChangesScope } from '../leaving/use-draft.ts';
import { useLatestWhenSaved } from '../leaving/use-latest-when-saved.ts';
import type { EndpointFormProps } from './endpoint-form.tsx';
import { EndpointForm } from './endpoint-form.tsx';
import { type SummaryProps, SummaryRows } from './summary-rows.tsx';

type Saved = { readonly warnings: readonly string[] };

/** The props that the card passes to its form. */
export type Editing = {
  readonly submit: string;
  readonly why: string | undefined;
  readonly cancel: ReactNode;
  readonly onDone: (answer: Saved) => void;
};

type FormOf = (editing: Editing, data: Json) => ReactNode;

type Props = SummaryProps & {
  readonly title?: string;
  /** What the summary shows, where that differs from what the form begins with. */
  readonly shown?: Json | undefined;
  /** Why the token may not save. */
  readonly why: string | undefined;
  /** Nothing is stored yet, so there is only the form. */
  readonly isNew?: boolean;
  readonly savedText?: string;
  /** Above the values and the form. */
  readonly intro?: ReactNode;
  /** Reads `data` again. */
  readonly onSaved: () => void;
  readonly children: FormOf;
};

export function SummaryCard(props: Props) {
  const { title = 'Settings', savedText = 'Saved.', isNew = false, ...others } = props;
  const { why, intro, onSaved, children, shown, ...summary } = others;
  const id = title.toLowerCase().replace(/\W+/g, '-');
  const [open, setOpen] = useOpenCard();
  const [changes] = useState(() => new Set<symbol>());
  const [saved, setSaved] = useState<Saved>();
  const isEditing = open === id || isNew;
  const frame = useFocusOnSwitch(isEditing);
  // biome-ignore lint/correctness/useExhaustiveDependencies: once for each saving; what was typed meanwhile keeps the form open
  useEffect(() => {
    if (saved !== undefined && (open === id || open === undefined))
      setOpen(changes.size > 0 ? id : undefined);
  }, [saved]);
  const edit = (): void => {
    setSaved(undefined);
    setOpen(id);
  };
  const close = (): void => setOpen(undefined);
  const editing: Editing = {
    submit: 'Save',
    why,
    cancel: !isNew && (
      <Button onClick={() => (changes.size > 0 ? confirmLeaving(UNSAVED, close) : close())}>Cancel</Button>
    ),
    onDone: ({ warnings }) => {
      setSaved({ warnings });
      onSaved();
    },
  };
  const button = (
    <Button data-edit onClick={() => (open === undefined ? edit() : confirmBeforeLeaving(edit))}>
      <Pencil />
      Edit
    </Button>
  );
  return (
    <div className="summary-card" ref={frame}>
      <Card title={title} actions={!isEditing && why === undefined && button}>
        {intro}
        {saved !== undefined && <Notice tone="success" live title={savedText} />}
        <Warnings lines={saved?.warnings ?? []} />
        {isEditing ? (
          <ChangesScope value={changes}>
            <SettledForm data={summary.data} editing={editing} form={children} />
          </ChangesScope>
        ) : (
          <>
            <SummaryRows {...summary} data={shown ?? summary.data} />
            {why !== undefined && <p className="help">Read-only. {why}</p>}
          </>
        )}
      </Card>
    </div>
  );
}

/** A summary card whose form has the same endpoint, mount, fields and labels. `form` gives what else the form needs. */
export function EndpointCard({
  form,
  ...card
}: Omit<Props, 'children'> & { readonly form: (stored: Json) => Partial<EndpointFormProps> }) {
  const { endpoint, mount, fields, labels } = card;
  return (
    <SummaryCard {...card}>
      {(editing, stored) => (
        <EndpointForm
          {...editing}
          {...{ endpoint, fields, labels }}
          operation="update"
          options={mount === undefined ? {} : { mount }}
          initial={stored}
          {...form(stored)}
        />
      )}
    </SummaryCard>
  );
}

/** Renders the form, and resets it when newer `data` arrives, unless that would discard unsaved input. */
function SettledForm({
  data,
  editing,
  form,
}: {
  readonly data: Json;
  readonly editing: Editing;
  readonly form: FormOf;
}) {
  const settled = useLatestWhenSaved(data) ?? data;
  return <Fragment key={JSON.stringify(settled)}>{form(editing, settled)}</Fragment>;
}

/**
 * Returns the ID of the card being edited, and a setter. The setter replaces the URL, so the page stays mounted and keeps any
 * credential that it shows only once.
 */
function useOpenCard(): readonly [string | undefined, (id: string | undefined) => void] {
  const [search, setSearch] = useSearchParams();
  const set = (id: string | undefined): void => {
    const next = new URLSearchParams(search);
    if (id === undefined) next.delete('edit');
    else next.set('edit', id);
    setSearch(next, { replace: true });
  };
  return [search.get('edit') ?? undefined, set];
}

/** Moves the focus to the first field when editing starts, and back to Edit when it ends, because the pressed button disappears. */
function useFocusOnSwitch(isEditing: boolean) {
  const frame = useRef<HTMLDivElement>(null);
  const before = useRef(isEditing);
  useEffect(() => {
    if (before.current !== isEditing && document.activeElement === document.body)
      frame.current?.querySelector<HTMLElement>('[data-edit], input, select, textarea')?.focus();
    before.current = isEditing;
  }, [isEditing]);
  return frame;
}
