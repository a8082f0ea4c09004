/** The sidebar of a cluster that takes no logins. Replication is its only area, so the pages of that area are the entries. */
import { Link, useLocation } from 'wouter';
import { entryGroups, pageAt } from '../pages/replication/area-pages.ts';
import { usePagesOf } from '../pages/replication/use-pages-of.ts';

export default function ReplicationGroups({ onLeave }: { readonly onLeave: () => void }) {
  const [path] = useLocation();
  const page = pageAt(path, 'dr');
  const open = page?.entry ?? page?.below;
  return (
    <>
      {entryGroups(usePagesOf()('dr')).map(({ label, shown }) => (
        <div key={label}>
          <h2>{label}</h2>
          <ul>
            {shown.map(({ to, entry }) => (
              <li key={to}>
                <Link href={to} aria-current={entry === open ? 'page' : undefined} onClick={onLeave}>
                  {entry}
                </Link>
              </li>
            ))}
          </ul>
        </div>
      ))}
      <p className="side-note">
        This cluster takes no logins. Secrets and access are managed on the primary.
      </p>
    </>
  );
}
