import { Link, useLocation } from 'wouter';
import { HOME } from '../cluster/screen.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import {
  isHere,
  NAVIGATION,
  type NavigationEntry,
  type NavigationGroup,
  REPLICATION,
} from '../navigation.ts';
import { useAclReading } from './use-acl-reading.ts';
import { useOffered } from './use-offered.ts';

type Props = {
  /** On a phone. */
  readonly isOpen: boolean;
  readonly onLeave: () => void;
};

export function Navigation({ isOpen, onLeave }: Props) {
  const { screen } = useCluster();
  return (
    <nav id="navigation" aria-label="Areas" className={isOpen ? 'side open' : 'side'}>
      <div className="side-groups">
        {screen === 'app' ? (
          <OfToken onLeave={onLeave} />
        ) : (
          <>
            <Group label="Cluster" entries={[{ ...REPLICATION, to: HOME[screen] }]} onLeave={onLeave} />
            <p className="side-note">
              This cluster takes no logins. Secrets and access are managed on the primary.
            </p>
          </>
        )}
      </div>
    </nav>
  );
}

function OfToken({ onLeave }: Pick<Props, 'onLeave'>) {
  const isKnown = useAclReading();
  const offers = useOffered();
  const isOffered = (entry: NavigationEntry) => (isKnown || entry.needs === undefined) && offers(entry);
  return NAVIGATION.map((group) => (
    <Group key={group.label ?? ''} {...group} entries={group.entries.filter(isOffered)} onLeave={onLeave} />
  ));
}

function Group({ label, entries, onLeave }: NavigationGroup & Pick<Props, 'onLeave'>) {
  const [path] = useLocation();
  if (entries.length === 0) return null;
  return (
    <div>
      {label !== undefined && <h2>{label}</h2>}
      <ul>
        {entries.map((entry) => (
          <li key={entry.to}>
            <Link href={entry.to} aria-current={isHere(entry, path) ? 'page' : undefined} onClick={onLeave}>
              <entry.icon />
              {entry.label}
            </Link>
          </li>
        ))}
      </ul>
    </div>
  );
}
