import { type ButtonHTMLAttributes, type ReactNode, useId } from 'react';
import { Link } from 'wouter';
import { aclStore } from '../api/acl-store.ts';
import { type Area, reaches } from '../api/reach.ts';
import { useStore } from '../session/use-store.ts';

export type ButtonKind = 'primary' | 'secondary' | 'danger' | 'quiet';

export type ButtonProps = Omit<
  ButtonHTMLAttributes<HTMLButtonElement>,
  'className' | 'style' | 'disabled'
> & {
  readonly kind?: ButtonKind;
  /** Shows that an action is in progress, and ignores further clicks. */
  readonly busy?: boolean;
  /** Why it cannot be used now, in the server's words where there are any. It can still be reached by keyboard. */
  readonly why?: string | undefined;
  /** Shows the reason only to screen readers, because the text beside the button already gives it. */
  readonly whyHidden?: boolean;
  readonly children: ReactNode;
};

export function Button(props: ButtonProps) {
  const { kind = 'secondary', busy = false, why, whyHidden = false, onClick, children, ...rest } = props;
  const id = useId();
  const off = busy || why !== undefined;
  const button = (
    <button
      type="button"
      {...rest}
      className={`button ${kind}`}
      aria-disabled={off || undefined}
      aria-busy={busy || undefined}
      aria-describedby={why === undefined ? rest['aria-describedby'] : id}
      onClick={(event) => {
        if (off) event.preventDefault();
        else onClick?.(event);
      }}
    >
      {busy && <span className="spinner" aria-hidden="true" />}
      {children}
    </button>
  );
  if (!('why' in props)) return button;
  // The button stays mounted when a reason appears or disappears, so it keeps the focus and does not move under the pointer.
  return (
    <span className={why === undefined ? 'button-place' : 'button-with-reason'}>
      {button}
      {why !== undefined && (
        <span id={id} className={whyHidden ? 'visually-hidden' : 'reason'}>
          {why}
        </span>
      )}
    </span>
  );
}

/** A link that looks like a button. It leads to a route of `routes.tsx`. */
export function ButtonLink({
  to,
  kind = 'secondary',
  needs,
  children,
}: {
  readonly to: string;
  readonly kind?: ButtonKind;
  /** The access that the target page needs. A token that has none of it gets no button. */
  readonly needs?: Area | readonly Area[];
  readonly children: ReactNode;
}) {
  const acl = useStore(aclStore);
  if (needs !== undefined && acl !== undefined && ![needs].flat().some((area) => reaches(acl, area)))
    return null;
  return (
    <Link href={to} className={`button ${kind}`}>
      {children}
    </Link>
  );
}
