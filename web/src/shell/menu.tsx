/** A button of the header with a panel below it. The browser closes the panel on Escape and on a click elsewhere. */
import { type ReactNode, useEffect, useId, useRef, useState } from 'react';

export function Menu({
  className,
  button,
  title,
  onOpen,
  children,
}: {
  /** The button's class; the panel gets it with `-panel` appended. */
  readonly className: string;
  readonly button: ReactNode;
  readonly title: string;
  readonly onOpen?: () => void;
  readonly children: (close: () => void) => ReactNode;
}) {
  const id = useId();
  const panel = useRef<HTMLDivElement>(null);
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    if (isOpen) panel.current?.querySelector<HTMLElement>('input, button, a')?.focus();
  }, [isOpen]);
  const close = (): void => panel.current?.hidePopover();
  return (
    <>
      <button type="button" className={`top-button ${className}`} aria-haspopup="dialog" popoverTarget={id}>
        {button}
      </button>
      <div
        id={id}
        ref={panel}
        popover="auto"
        role="dialog"
        aria-label={title}
        className={`popover ${className}-panel`}
        onToggle={({ newState }) => {
          setOpen(newState === 'open');
          if (newState === 'open') onOpen?.();
        }}
      >
        {isOpen && (
          <>
            <h2>{title}</h2>
            {children(close)}
          </>
        )}
      </div>
    </>
  );
}
