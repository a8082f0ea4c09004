/** The navigation of the Replication area, and the switch between its two types. */
import './frame.css';
import { useEffect, useId, useRef } from 'react';
import { Link } from 'wouter';
import { aclStore } from '../../api/acl-store.ts';
import { REPLICATION_TYPES, type ReplicationPage, TYPE_TITLES } from '../../replication-pages.ts';
import { useStore } from '../../session/use-store.ts';
import { entryGroups, mayOpen } from './area-pages.ts';
import type { ReplicationType } from './types.ts';
import { usePagesOf } from './use-pages-of.ts';

type Props = { readonly type: ReplicationType; readonly page: ReplicationPage | undefined };

export function AreaNavigation({ type, page }: Props) {
  const id = useId();
  const acl = useStore(aclStore);
  const open = page?.entry ?? page?.below;
  const pages = usePagesOf()(type).filter((other) => other.entry === open || mayOpen(other, acl));
  const nav = useRef<HTMLElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: on narrow screens the entries scroll, and `open` moves the mark
  useEffect(() => {
    const mark = nav.current?.querySelector<HTMLElement>('[aria-current]');
    if (mark) nav.current?.scrollTo(mark.offsetLeft - (nav.current.clientWidth - mark.offsetWidth) / 2, 0);
  }, [open]);
  return (
    <nav aria-label="Replication pages" className="area-navigation" ref={nav}>
      {entryGroups(pages).map(({ label, shown }) => (
        <div key={label}>
          <span id={id + label}>{label}</span>
          <ul aria-labelledby={id + label}>
            {shown.map(({ to, entry }) => (
              <li key={to}>
                <Link href={to} aria-current={entry === open ? 'page' : undefined}>
                  {entry}
                </Link>
              </li>
            ))}
          </ul>
        </div>
      ))}
    </nav>
  );
}

/** Leads to the same page of the other type where it has one. A cluster that serves no clients has only DR. */
export function TypeSwitch({ type, page }: Props) {
  const pages = usePagesOf();
  const acl = useStore(aclStore);
  if (pages('performance').length === 0) return null;
  const open = page?.entry ?? page?.below;
  return (
    <nav aria-label="Replication types" className="type-switch">
      {REPLICATION_TYPES.map((other) => (
        <Link
          key={other}
          href={
            (open && pages(other).find((same) => same.entry === open && mayOpen(same, acl))?.to) ??
            `/replication/${other}`
          }
          aria-current={other === type || undefined}
        >
          {TYPE_TITLES[other]}
        </Link>
      ))}
    </nav>
  );
}
