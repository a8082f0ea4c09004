/** Modal dialogs. The Base UI library traps and restores the focus, closes the dialog on Escape, and labels it for screen readers. */
import { Dialog as Base } from '@base-ui/react/dialog';
import { type FormEvent, type ReactNode, useState } from 'react';
import { Button, type ButtonProps } from './button.tsx';
import { CheckboxField, TextField } from './field.tsx';
import { ErrorNotice } from './page.tsx';
import { useSending } from './use-sending.ts';

export function Dialog({
  open,
  onClose,
  title,
  children,
}: {
  readonly open: boolean;
  readonly onClose: () => void;
  readonly title: string;
  readonly children: ReactNode;
}) {
  return (
    <Base.Root open={open} onOpenChange={(next) => next || onClose()}>
      <Base.Portal>
        <Base.Backdrop className="backdrop" />
        <Base.Popup className="dialog">
          <Base.Title className="dialog-title">{title}</Base.Title>
          {children}
        </Base.Popup>
      </Base.Portal>
    </Base.Root>
  );
}

export type ConfirmProps = {
  readonly title: string;
  /** What will happen, as sentences and fields. */
  readonly children: ReactNode;
  /** The label of the confirm button. */
  readonly confirm: string;
  /** The label of the cancel button. */
  readonly cancel?: string;
  /** The text that the user must type to enable the button. Used for irreversible operations. */
  readonly typed?: string;
  /** A checkbox that must be ticked as well, for a consequence that affects others. */
  readonly agree?: string | undefined;
  readonly danger?: boolean;
  /** Why it cannot be done yet, for example a field that is empty. */
  readonly why?: string | undefined;
  /** Performs the action. The dialog closes when this resolves, and shows the error when it throws. */
  readonly act: () => Promise<void>;
};

/** The dialog behind `ActionButton`, for pages that open it by themselves. */
export function ConfirmDialog({
  open,
  onClose,
  title,
  children,
  confirm,
  cancel = 'Cancel',
  typed,
  agree,
  danger = false,
  why,
  act,
}: ConfirmProps & { readonly open: boolean; readonly onClose: () => void }) {
  const [text, setText] = useState('');
  /** The exact text that was agreed to. If the cluster changes and the text with it, the user must agree again. */
  const [agreed, setAgreed] = useState<string>();
  const { busy, failure, send, forgetFailure } = useSending();
  const missing = typed !== undefined && text.trim() !== typed ? `Type "${typed}" to confirm.` : undefined;
  const unticked = agree !== undefined && agreed !== agree ? 'Tick the box to confirm.' : undefined;
  const off = why ?? missing ?? unticked;
  const clear = (): void => {
    setText('');
    setAgreed(undefined);
  };
  const close = (): void => {
    if (busy) return;
    clear();
    forgetFailure();
    onClose();
  };
  const submit = async (event: FormEvent): Promise<void> => {
    event.preventDefault();
    // React propagates a dialog's events to the form around its button, which would be submitted too.
    event.stopPropagation();
    if (off !== undefined || !(await send(act))) return;
    clear();
    onClose();
  };
  return (
    <Dialog open={open} onClose={close} title={title}>
      <form className="stack" onSubmit={(event) => void submit(event)}>
        {children}
        {agree !== undefined && (
          <CheckboxField
            label={agree}
            checked={agreed === agree}
            onChange={(ticked) => setAgreed(ticked ? agree : undefined)}
          />
        )}
        {typed !== undefined && (
          <TextField label={`Type "${typed}" to confirm`} value={text} onChange={setText} />
        )}
        <ErrorNotice error={failure} />
        <div className="dialog-actions">
          <Button onClick={close}>{cancel}</Button>
          <Button
            type="submit"
            kind={danger ? 'danger' : 'primary'}
            busy={busy}
            why={off}
            whyHidden={why === undefined}
          >
            {confirm}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

/** A button that does something only after its dialog was confirmed. */
export function ActionButton({
  label,
  why,
  kind,
  blocked,
  ...confirm
}: Omit<ConfirmProps, 'why'> &
  Pick<ButtonProps, 'kind' | 'why'> & {
    readonly label: string;
    /** Why the dialog's own button cannot be used yet. */
    readonly blocked?: string | undefined;
  }) {
  const [open, setOpen] = useState(false);
  return (
    <>
      <Button
        kind={kind ?? (confirm.danger === true ? 'danger' : 'secondary')}
        why={why}
        aria-haspopup="dialog"
        onClick={() => setOpen(true)}
      >
        {label}
      </Button>
      <ConfirmDialog {...confirm} why={blocked} open={open} onClose={() => setOpen(false)} />
    </>
  );
}
