/** Secrets engines or auth methods, those that are built in at the end. */
import '../../components/daily.css';
import { Link } from 'wouter';
import { ItemTable } from '../../components/item-table.tsx';
import { Tag } from '../../components/page.tsx';
import { MountIcon } from './mount-icon.tsx';
import { isBuiltIn, type Mount, mountTypeLabel } from './mounts.ts';

export function MountTable({
  label,
  mounts,
  to,
  settings,
}: {
  readonly label: string;
  readonly mounts: readonly Mount[];
  /** Returns the page that shows a mount's contents, or undefined if there is none. */
  readonly to: (mount: Mount) => string | undefined;
  /** Undefined when the token may not read them. */
  readonly settings: (path: string) => string | undefined;
}) {
  const sorted = [
    ...mounts.filter(({ type }) => !isBuiltIn(type)),
    ...mounts.filter(({ type }) => isBuiltIn(type)),
  ];
  return (
    <ItemTable
      label={label}
      items={sorted}
      text={(mount) => `${mount.path} ${mountTypeLabel(mount)} ${mount.description}`}
      rowClass="mount-row"
    >
      {(mount) => ({
        key: mount.path,
        Path: <MountName mount={mount} to={to(mount)} />,
        Type: (
          <>
            <Tag tone={isBuiltIn(mount.type) ? 'neutral' : 'info'}>{mountTypeLabel(mount)}</Tag>{' '}
            {mount.local && !isBuiltIn(mount.type) && <Tag>Local</Tag>}
          </>
        ),
        Description: mount.description || <span className="muted">–</span>,
        Settings: <Settings mount={mount} to={settings(mount.path)} />,
      })}
    </ItemTable>
  );
}

type LinkProps = { readonly mount: Mount; readonly to: string | undefined };

function MountName({ mount, to }: LinkProps) {
  return (
    <span className="with-icon">
      <MountIcon type={mount.type} />
      {to === undefined ? (
        <span className="wide-name">{mount.path}</span>
      ) : (
        <Link href={to} className="wide-name">
          <strong>{mount.path}</strong>
        </Link>
      )}
    </span>
  );
}

function Settings({ mount, to }: LinkProps) {
  if (isBuiltIn(mount.type)) return <span className="muted">Built in</span>;
  if (to === undefined) return <span className="muted">–</span>;
  return (
    <Link href={to} aria-label={`Settings of ${mount.path}`}>
      Settings
    </Link>
  );
}
