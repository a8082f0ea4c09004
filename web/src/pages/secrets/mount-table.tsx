/** Secrets engines or auth methods, those that are built in at the end. */
import '../../components/daily.css';
import { Link } from 'wouter';
import { Filtered } from '../../components/filtered.tsx';
import { Table, Tag } from '../../components/page.tsx';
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
    <Filtered
      label={label}
      items={sorted}
      text={(mount) => `${mount.path} ${mountTypeLabel(mount)} ${mount.description}`}
    >
      {(shown) => (
        <Table label={label} columns={['Path', 'Type', 'Description', 'Settings']}>
          {shown.map((mount) => (
            <MountRow key={mount.path} mount={mount} to={to(mount)} settings={settings(mount.path)} />
          ))}
        </Table>
      )}
    </Filtered>
  );
}

function MountRow({
  mount,
  to,
  settings,
}: {
  readonly mount: Mount;
  readonly to: string | undefined;
  readonly settings: string | undefined;
}) {
  return (
    <tr className="mount-row">
      <td>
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
      </td>
      <td>
        <Tag tone={isBuiltIn(mount.type) ? 'neutral' : 'info'}>{mountTypeLabel(mount)}</Tag>{' '}
        {mount.local && !isBuiltIn(mount.type) && <Tag>Local</Tag>}
      </td>
      <td>{mount.description || <span className="muted">–</span>}</td>
      <td>
        {isBuiltIn(mount.type) ? (
          <span className="muted">Built in</span>
        ) : settings === undefined ? (
          <span className="muted">–</span>
        ) : (
          <Link href={settings} aria-label={`Settings of ${mount.path}`}>
            Settings
          </Link>
        )}
      </td>
    </tr>
  );
}
