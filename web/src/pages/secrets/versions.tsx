/** The versions of a secret. */
import '../../components/daily.css';
import { kvV2Delete, kvV2Destroy, kvV2Metadata, kvV2Undelete } from '@holdfast/api/endpoints/kv-v2';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { Empty, ErrorNotice, Loading, Table, Tag, type Tone } from '../../components/page.tsx';
import { agoText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { useGo } from '../../leaving/use-go.ts';
import { folderRoute, secretRoute } from '../../route-paths.ts';
import { type History, parseHistory, type Version, type VersionState, versionState } from './history.ts';
import type { Mount } from './mounts.ts';
import { parentOf } from './path.ts';
import { SecretLayout } from './secret-layout.tsx';
import type { May } from './use-rights.ts';

const TONE: Readonly<Record<VersionState, Tone>> = {
  current: 'success',
  old: 'neutral',
  deleted: 'warning',
  destroyed: 'danger',
};

const WORD: Readonly<Record<VersionState, string>> = {
  current: 'Current',
  old: 'Older',
  deleted: 'Deleted',
  destroyed: 'Destroyed',
};

export default function Versions() {
  return <SecretLayout>{(mount, path, may) => <List may={may} mount={mount} path={path} />}</SecretLayout>;
}

function List({ mount, path, may }: { readonly mount: Mount; readonly path: string; readonly may: May }) {
  const { answer, error, loading, again } = useRead(kvV2Metadata, { path }, { mount: mount.path });
  const history = answer === undefined ? undefined : parseHistory(answer.data);
  return (
    <>
      <ErrorNotice error={error} title="The versions cannot be listed" />
      {loading && <Loading what="Loading the versions" />}
      {history !== undefined && history.versions.length === 0 && (
        <Empty title="There is no version yet">Only metadata was written so far.</Empty>
      )}
      {history !== undefined && history.versions.length > 0 && (
        <VersionTable mount={mount} path={path} history={history} may={may} onDone={again} />
      )}
      {history !== undefined && may('metadata', 'delete') && <DeleteAll mount={mount} path={path} />}
    </>
  );
}

function VersionTable({
  mount,
  path,
  history,
  may,
  onDone,
}: {
  readonly mount: Mount;
  readonly path: string;
  readonly history: History;
  readonly may: May;
  readonly onDone: () => void;
}) {
  const now = useNow();
  const hasActions = (['delete', 'undelete', 'destroy'] as const).some((part) => may(part, 'update'));
  return (
    <Filtered label="Versions" items={history.versions} text={({ number }) => `Version ${number}`}>
      {(page) => (
        <Table
          label="Versions"
          columns={['Version', 'State', 'Created', 'Changes', ...(hasActions ? ['Actions'] : [])]}
        >
          {page.map((version) => {
            const state = versionState(version, history, now);
            const readable = (other: Version): boolean =>
              !['deleted', 'destroyed'].includes(versionState(other, history, now));
            const before = readable(version)
              ? history.versions.find((other) => other.number < version.number && readable(other))?.number
              : undefined;
            const name = <strong className="steady">Version {version.number}</strong>;
            return (
              <tr key={version.number} className="version-row">
                <td>
                  {may('data', 'read') ? (
                    <Link href={secretRoute(mount.path, path, 'show', { version: version.number })}>
                      {name}
                    </Link>
                  ) : (
                    name
                  )}
                </td>
                <td>
                  <Tag tone={TONE[state]}>{WORD[state]}</Tag>
                </td>
                <td>
                  <time className="steady" dateTime={version.created} title={version.created}>
                    {agoText(version.created, now)}
                  </time>
                </td>
                <td>
                  {before !== undefined && may('data', 'read') ? (
                    <Link href={secretRoute(mount.path, path, 'diff', { from: before, to: version.number })}>
                      Compare with {before}
                    </Link>
                  ) : (
                    <span className="muted">–</span>
                  )}
                </td>
                {hasActions && (
                  <td>
                    <span className="row-actions">
                      <VersionActions
                        mount={mount}
                        path={path}
                        version={version}
                        state={state}
                        may={may}
                        onDone={onDone}
                      />
                    </span>
                  </td>
                )}
              </tr>
            );
          })}
        </Table>
      )}
    </Filtered>
  );
}

function VersionActions({
  mount,
  path,
  version,
  state,
  may,
  onDone,
}: {
  readonly mount: Mount;
  readonly path: string;
  readonly version: Version;
  readonly state: VersionState;
  readonly may: May;
  readonly onDone: () => void;
}) {
  if (state === 'destroyed') return <span className="muted">Its data was destroyed</span>;
  const values = { path, versions: [version.number] };
  const name = `version ${version.number}`;
  return (
    <>
      {state === 'deleted'
        ? may('undelete', 'update') && (
            <ActionButton
              label="Undelete"
              title={`Undelete ${name}?`}
              confirm="Undelete"
              act={async () => {
                await call(kvV2Undelete, 'update', values, { mount: mount.path });
                onDone();
              }}
            >
              <p>Reads return it again.</p>
            </ActionButton>
          )
        : may('delete', 'update') && (
            <ActionButton
              label="Delete"
              title={`Delete ${name}?`}
              confirm="Delete"
              act={async () => {
                await call(kvV2Delete, 'update', values, { mount: mount.path });
                onDone();
              }}
            >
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
          act={async () => {
            await call(kvV2Destroy, 'update', values, { mount: mount.path });
            onDone();
          }}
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
