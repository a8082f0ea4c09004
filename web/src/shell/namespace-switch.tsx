/** The header's menu that shows the current namespace, and switches to the others that the token can access. */
import { ChevronDown } from 'lucide-react';
import { type KeyboardEvent, useEffect, useRef, useState } from 'react';
import { Link, useLocation } from 'wouter';
import { useNamespaces } from '../api/use-namespaces.ts';
import { TextField } from '../components/field.tsx';
import { countText } from '../components/filter.ts';
import { ErrorNotice } from '../components/page.tsx';
import { isHere, NAVIGATION } from '../navigation.ts';
import { homeStore, inNamespace, namespaceLabel, namespacesChanged } from '../session/namespace.ts';
import { useNamespace, useStore } from '../session/use-store.ts';
import { Menu } from './menu.tsx';
import { matchingNamespaces } from './namespace-matches.ts';

/** Typing narrows the rest down. */
const SHOWN_MAX = 50;

export default function NamespaceSwitch() {
  const current = useNamespace();
  const home = useStore(homeStore);
  const { names, error, again } = useNamespaces();
  useEffect(() => namespacesChanged.subscribe(again), [again]);
  const name = (
    <>
      <span className="muted wide-only">Namespace</span> <strong>{namespaceLabel(current)}</strong>
    </>
  );
  if (current === '' && names.length === 0) return <span className="namespace-switch alone">{name}</span>;
  return (
    <Menu
      className="namespace-switch"
      title="Switch namespace"
      onOpen={again}
      button={
        <>
          {name}
          <ChevronDown />
        </>
      }
    >
      {(close) => (
        <>
          <ErrorNotice error={error} title="The namespaces cannot be listed" />
          <Choices names={[home, ...names]} current={current} onChosen={close} />
        </>
      )}
    </Menu>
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
  // Switch to the same section of the navigation, but not to the same secret or policy, because the other namespace has its own.
  const area = NAVIGATION.flatMap(({ entries }) => entries).find(
    (entry) => !entry.rootOnly && isHere(entry, path),
  );
  const step = (event: KeyboardEvent): void => {
    const focusable = [...(frame.current?.querySelectorAll<HTMLElement>('input, a') ?? [])];
    const at = focusable.findIndex((element) => element.matches(':focus'));
    if (event.key === 'Enter' && at === 0) focusable[1]?.click();
    else if (event.key === 'ArrowDown' || event.key === 'ArrowUp')
      focusable[at + (event.key === 'ArrowUp' ? -1 : 1)]?.focus();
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
