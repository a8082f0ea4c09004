/** Names the namespace that shows, and leads to the others that the token reaches. Absent where there is only the root. */
import { Popover } from '@base-ui/react/popover';
import { type KeyboardEvent, useEffect, useRef, useState } from 'react';
import { Link, useLocation } from 'wouter';
import { useNamespaces } from '../api/use-namespaces.ts';
import { TextField } from '../components/field.tsx';
import { countText } from '../components/filter.ts';
import { ErrorNotice } from '../components/page.tsx';
import { isHere, NAVIGATION } from '../navigation.ts';
import { homeStore, inNamespace, namespaceLabel, namespacesChanged } from '../session/namespace.ts';
import { useNamespace, useStore } from '../session/use-store.ts';
import { matchingNamespaces } from './namespace-matches.ts';

/** Typing narrows the rest down. */
const SHOWN_MAX = 50;

export default function NamespaceSwitch() {
  const current = useNamespace();
  const home = useStore(homeStore);
  const { names, error, again } = useNamespaces();
  const [open, setOpen] = useState(false);
  useEffect(() => namespacesChanged.subscribe(again), [again]);
  if (current === '' && names.length === 0) return null;
  const toggle = (next: boolean): void => {
    if (next) again();
    setOpen(next);
  };
  return (
    <Popover.Root open={open} onOpenChange={toggle}>
      <Popover.Trigger className="button secondary namespace-switch">
        <span className="muted">Namespace</span> <strong>{namespaceLabel(current)}</strong>
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Positioner sideOffset={8} align="start" className="popover-place">
          <Popover.Popup className="popover">
            <Popover.Title className="dialog-title">Switch namespace</Popover.Title>
            <ErrorNotice error={error} title="The namespaces cannot be listed" />
            <Choices names={[home, ...names]} current={current} onChosen={() => setOpen(false)} />
          </Popover.Popup>
        </Popover.Positioner>
      </Popover.Portal>
    </Popover.Root>
  );
}

function Choices({
  names,
  current,
  onChosen,
}: {
  readonly names: readonly string[];
  readonly current: string;
  readonly onChosen: () => void;
}) {
  const [path] = useLocation();
  const [typed, setTyped] = useState('');
  const frame = useRef<HTMLDivElement>(null);
  const found = matchingNamespaces(names, typed);
  // The same area, but not the same secret or policy: the other namespace has its own.
  const area = NAVIGATION.flatMap(({ entries }) => entries).find(
    (entry) => !entry.rootOnly && isHere(entry, path),
  );
  const step = (event: KeyboardEvent): void => {
    const places = [...(frame.current?.querySelectorAll<HTMLElement>('input, a') ?? [])];
    const at = places.findIndex((place) => place.matches(':focus'));
    if (event.key === 'Enter' && at === 0) places[1]?.click();
    else if (event.key === 'ArrowDown' || event.key === 'ArrowUp')
      places[at + (event.key === 'ArrowUp' ? -1 : 1)]?.focus();
    else return;
    event.preventDefault();
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the keys only move between what is interactive
    <div className="namespace-choices" ref={frame} onKeyDown={step}>
      <TextField label="Find a namespace" value={typed} onChange={setTyped} />
      {found.length > 0 && (
        <ul aria-label="Namespaces">
          {found.slice(0, SHOWN_MAX).map((name) => (
            <li key={name}>
              <Link
                href={inNamespace(area?.to ?? '/', name)}
                aria-current={name === current || undefined}
                onClick={onChosen}
              >
                {namespaceLabel(name)}
              </Link>
            </li>
          ))}
        </ul>
      )}
      <p className="help" role="status">
        {countText(found.length, names.length, typed, false)}{' '}
        {names.length === 1 ? 'namespace' : 'namespaces'}
        {found.length > SHOWN_MAX && `. The first ${SHOWN_MAX} are shown; type to narrow the list.`}
      </p>
    </div>
  );
}
