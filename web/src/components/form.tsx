/** A form with its submit button. It sends once, and shows any error. */
import type { FormEvent, ReactNode } from 'react';
import { Button } from './button.tsx';
import { ErrorNotice } from './page.tsx';
import { useSending } from './use-sending.ts';

export type FormProps = {
  /** The label of the submit button. */
  readonly submit: string;
  readonly danger?: boolean;
  /** The page's primary action is elsewhere. */
  readonly secondary?: boolean;
  /** For a long form that ends a card: the buttons and a refusal stay in view. */
  readonly isPinned?: boolean;
  /** Why it cannot be sent. */
  readonly why?: string | undefined;
  /** Performs the action. An error that it throws is shown. */
  readonly act: () => Promise<void>;
  readonly failed?: string;
  /** Beside the button, for example a link that leads back. */
  readonly cancel?: ReactNode;
  readonly children: ReactNode;
};

export function Form({
  submit,
  danger = false,
  secondary = false,
  isPinned = false,
  why,
  act,
  failed = 'The request failed',
  cancel,
  children,
}: FormProps) {
  const { busy, failure, send } = useSending();
  const onSubmit = (event: FormEvent): void => {
    event.preventDefault();
    if (why === undefined) void send(act);
  };
  return (
    <form className="stack" noValidate onSubmit={onSubmit}>
      {children}
      <div className={isPinned ? 'stack pinned' : 'stack'}>
        <ErrorNotice error={failure} title={failed} />
        <div className="form-actions">
          <Button
            type="submit"
            kind={danger ? 'danger' : secondary ? 'secondary' : 'primary'}
            busy={busy}
            why={why}
          >
            {submit}
          </Button>
          {cancel}
        </div>
      </div>
    </form>
  );
}
