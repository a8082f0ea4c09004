/** The versions of a secret. */
import '../../components/daily.css';
import type { Endpoint } from '@holdfast/api';
import { kvV2Delete, kvV2Destroy, kvV2Metadata, kvV2Undelete } from '@holdfast/api/endpoints/kv-v2';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import type { StatusLabel } from '../../cluster/labels.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Empty, ErrorNotice, Loading, Tag } from '../../components/page.tsx';
import { agoText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { useGo } from '../../leaving/use-go.ts';
import { folderRoute, secretRoute } from '../../route-paths.ts';
import { type History, parseHistory, type Version, type VersionState, versionState } from './history.ts';
import type { Mount } from './mounts.ts';
import { parentOf } from './path.ts';
import type { SecretProps } from './secret-layout.tsx';
import { SecretLayout } from './secret-layout.tsx';

const STATES: Readonly<Record<VersionState, StatusLabel>> = {
  current: { text: 'Current', tone: 'success' },
  old: { text: 'Older', tone: 'neutral' },
  deleted: { text: 'Deleted', tone: 'warning' },
  destroyed: { text: 'Destroyed', tone: 'danger' },
};

type ChangeProps = SecretProps & { readonly onDone: () => void };

export default function Versions() {
  return <SecretLayout>{(secret) => <List {...secret} />}</SecretLayout>;
}

function List(secret: SecretProps) {
  const { mount, path, may } = secret;
  const { answer, error, loading, again } = useRead(kvV2Metadata, { path }, { mount: mount.path });
  const history = answer === undefined ? undefined : parseHistory(answer.data);
  return (
    <>
      <ErrorNotice error={error} title="The versions cannot be listed" />
      {loading && <Loading what="Loading the versions" />}
      {history !== undefined && history.versions.length === 0 && (
        <Empty title="There is no version yet">Only metadata was written so far.</Empty>
      )}
      {history !== undefined && <VersionTable {...secret} history={history} onDone={again} />}
      {history !== undefined && may('metadata', 'delete') && <DeleteAll mount={mount} path={path} />}
    </>
  );
}

function VersionTable({ history, ...secret }: ChangeProps & { readonly history: History }) {
  const { mount, path, may } = secret;
  const now = useNow();
  const hasActions = (['delete', 'undelete', 'destroy'] as const).some((part) => may(part, 'update'));
  return (
    <ItemTable
      label="Versions"
      items={history.versions}
      text={({ number }) => `Version ${number}`}
      rowClass="version-row"
    >
      {(version) => {
        const state = versionState(version, history, now);
        const readable = (other: Version): boolean =>
          !['deleted', 'destroyed'].includes(versionState(other, history, now));
        const before = readable(version)
          ? history.versions.find((other) => other.number < version.number && readable(other))?.number
          : undefined;
        const name = <strong className="steady">Version {version.number}</strong>;
        return {
          key: version.number,
          Version: may('data', 'read') ? (
            <Link href={secretRoute(mount.path, path, 'show', { version: version.number })}>{name}</Link>
          ) : (
            name
          ),
          State: <Tag tone={STATES[state].tone}>{STATES[state].text}</Tag>,
          Created: (
            <time className="steady" dateTime={version.created} title={version.created}>
              {agoText(version.created, now)}
            </time>
          ),
          Changes:
            before !== undefined && may('data', 'read') ? (
              <Link href={secretRoute(mount.path, path, 'diff', { from: before, to: version.number })}>
                Compare with {before}
              </Link>
            ) : (
              <span className="muted">–</span>
            ),
          ...(hasActions && {
            Actions: (
              <span className="row-actions">
                <VersionActions {...secret} version={version} state={state} />
              </span>
            ),
          }),
        };
      }}
    </ItemTable>
  );
}

function VersionActions({
  mount,
  path,
  may,
  onDone,
  version,
  state,
}: ChangeProps & { readonly version: Version; readonly state: VersionState }) {
  if (state === 'destroyed') return <span className="muted">Its data was destroyed</span>;
  const send = (endpoint: Endpoint) => () =>
    call(endpoint, 'update', { path, versions: [version.number] }, { mount: mount.path }).then(onDone);
  const name = `version ${version.number}`;
  return (
    <>
      {state === 'deleted'
        ? may('undelete', 'update') && (
            <ActionButton
              label="Undelete"
              title={`Undelete ${name}?`}
              confirm="Undelete"
              act={send(kvV2Undelete)}
            >
              <p>Reads return it again.</p>
            </ActionButton>
          )
        : may('delete', 'update') && (
            <ActionButton label="Delete" title={`Delete ${name}?`} confirm="Delete" act={send(kvV2Delete)}>
              <p>
                Reads no longer return it. It can be undeleted until it is destroyed.
                {!may('undelete', 'update') && ' You would need an administrator for that.'}
              </p>
            </ActionButton>
          )}
      {may('destroy', 'update') && (
        <ActionButton
          label="Destroy"
          danger
          title={`Destroy ${name}?`}
          confirm="Destroy"
          typed={`destroy ${version.number}`}
          act={send(kvV2Destroy)}
        >
          <p>The data of {name} is permanently removed. Only its metadata is kept.</p>
        </ActionButton>
      )}
    </>
  );
}

function DeleteAll({ mount, path }: { readonly mount: Mount; readonly path: string }) {
  const go = useGo();
  return (
    <ActionsCard title="Secret actions">
      <ActionRow
        title="Delete everything"
        text="Permanently removes the secret with all versions and metadata."
      >
        <ActionButton
          label="Delete all versions"
          danger
          title={`Delete ${path} with all versions?`}
          confirm="Delete everything"
          typed={confirmWord(path)}
          act={async () => {
            await call(kvV2Metadata, 'delete', { path }, { mount: mount.path });
            go(folderRoute(mount.path, parentOf(path)));
          }}
        >
          <p>
            All versions of <strong>{path}</strong> and its metadata are removed. They can be recovered only
            from a backup.
          </p>
        </ActionButton>
      </ActionRow>
    </ActionsCard>
  );
}
