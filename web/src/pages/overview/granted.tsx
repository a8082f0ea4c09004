/** Shows the secrets, roles and keys that the session's token can use, as cards that link to them. */
import '../tasks/tasks.css';
import { Folder } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { patternText } from '../../api/granted-names.ts';
import { useAcl } from '../../api/use-acl.ts';
import { Filtered } from '../../components/filtered.tsx';
import { ErrorNotice, Loading } from '../../components/page.tsx';
import { MountIcon } from '../secrets/mount-icon.tsx';
import type { GrantedItem } from './granted-items.ts';
import { useGranted } from './use-granted.ts';

type Shortcut = {
  readonly to: string;
  readonly label: string;
  readonly text: string;
  readonly icon: ReactNode;
};

export default function Granted() {
  return <GrantedCards {...useGranted(useAcl())} />;
}

/**
 * Shows the items in sections. What the token can do with each is omitted if its rules could not be read and are only
 * `estimated`.
 */
export function GrantedCards({
  items,
  error,
  empty,
}: ReturnType<typeof useGranted> & { readonly empty?: ReactNode }) {
  const acl = useAcl();
  if (error !== undefined) return <ErrorNotice error={error} title="The engines cannot be listed" />;
  if (items === undefined) return <Loading what="Loading your secrets" />;
  if (items.length === 0) return empty;
  const shortcutOf = ({ mount, name, kind, access, to }: GrantedItem): Shortcut => ({
    to,
    label: mount.path + patternText(name),
    text: acl['estimated'] === true ? kind : `${kind} · ${access.join(', ')}`,
    icon: mount.type === 'kv' && kind !== 'Secret' ? <Folder /> : <MountIcon type={mount.type} />,
  });
  return SECTIONS.map((what) => (
    <Shortcuts
      key={what}
      what={what}
      items={items.filter((item) => sectionOf(item) === what).map(shortcutOf)}
    />
  ));
}

const SECTIONS = ['secrets', 'roles and keys', 'logins and tokens'] as const;

function sectionOf({ mount }: GrantedItem): (typeof SECTIONS)[number] {
  if (mount.path.startsWith('auth/')) return 'logins and tokens';
  return mount.type === 'kv' ? 'secrets' : 'roles and keys';
}

export function Shortcuts({ what, items }: { readonly what: string; readonly items: readonly Shortcut[] }) {
  if (items.length === 0) return null;
  const title = `Your ${what}`;
  return (
    <section className="stack" aria-label={title}>
      <h2>{title}</h2>
      <Filtered
        label={title}
        scope={`${what.split(' ')[0]}-`}
        items={items}
        text={({ label, text }) => `${label} ${text}`}
      >
        {(shown) => (
          <ul className="task-cards">
            {shown.map(({ to, label, text, icon }) => (
              <li key={`${to} ${label}`}>
                <span className="task-icon">{icon}</span>
                <Link href={to}>{label}</Link>
                <p>{text}</p>
              </li>
            ))}
          </ul>
        )}
      </Filtered>
    </section>
  );
}
