/** One secret: its keys and values, masked. */

import './value-table.css';
import '../../components/daily.css';
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { kvV2Data, kvV2Undelete } from '@holdfast/api/endpoints/kv-v2';
import { Braces, Eye, EyeOff } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { useSearchParams } from 'wouter';
import { call } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { CopyButton } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Empty, ErrorNotice, Loading, Notice, Rows, Tag } from '../../components/page.tsx';
import { Segments } from '../../components/segments.tsx';
import { agoText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { useGo } from '../../leaving/use-go.ts';
import { createSecretPlace, folderPlace, secretPlace } from '../../places.ts';
import type { SecretAddress } from './calls.ts';
import { CopyAsCall } from './copy-as-call.tsx';
import { jsonText } from './document.ts';
import { versionState } from './history.ts';
import { type Mount, writingArea } from './mounts.ts';
import { parentOf } from './path.ts';
import { SecretLayout } from './secret-layout.tsx';
import { type Secret, useSecret } from './use-secret.ts';
import { ValueTable } from './value-table.tsx';

export default function ShowSecret() {
  const [search] = useSearchParams();
  const version = Number(search.get('version') ?? 0) || 0;
  return (
    <SecretLayout
      // Whether a version chosen by its number has data to begin with is known only once it is read.
      actions={(mount, path) =>
        version === 0 && (
          <ButtonLink
            to={secretPlace(mount.path, path, 'edit')}
            kind="primary"
            needs={writingArea(mount, path)}
          >
            {mount.version === 2 ? 'Create new version' : 'Edit'}
          </ButtonLink>
        )
      }
    >
      {(mount, path) => <Shown mount={mount} path={path} version={version} />}
    </SecretLayout>
  );
}

function Shown({
  mount,
  path,
  version,
}: {
  readonly mount: Mount;
  readonly path: string;
  readonly version: number;
}) {
  const secret = useSecret(mount, path, version);
  const now = useNow();
  if (secret.loading) return <Loading what="Loading the secret" />;
  const { history } = secret;
  const number = secret.version ?? (version > 0 ? version : history?.current);
  const current = history === undefined || number === history.current;
  return (
    <>
      <ErrorNotice error={secret.error} title="This secret cannot be read" />
      {version > 0 && (!current || secret.document !== undefined) && (
        <Notice
          tone="info"
          title={
            current
              ? `This is version ${version}.`
              : `This is version ${version}. The current one is ${history.current}.`
          }
        >
          <span className="row-actions">
            {secret.document !== undefined && (
              <ButtonLink
                to={secretPlace(mount.path, path, 'edit', { version })}
                kind="primary"
                needs={writingArea(mount, path)}
              >
                Edit from this version
              </ButtonLink>
            )}
            {!current && <ButtonLink to={secretPlace(mount.path, path)}>Show the current version</ButtonLink>}
          </span>
        </Notice>
      )}
      {secret.missing && <Missing mount={mount} path={path} secret={secret} number={number} />}
      {secret.document !== undefined && (
        <Document
          document={secret.document}
          secret={{ origin: location.origin, mount, path }}
          version={version}
          key={number}
        >
          {number !== undefined && mount.version === 2 && <Tag tone="info">Version {number}</Tag>}
          {secret.created !== undefined && (
            <span className="muted">
              <time dateTime={secret.created} title={secret.created}>
                {agoText(secret.created, now)}
              </time>
            </span>
          )}
        </Document>
      )}
      {history !== undefined && Object.keys(history.custom).length > 0 && (
        <Card title="Custom metadata">
          <Rows rows={Object.entries(history.custom).map(([term, value]) => ({ term, value }))} />
        </Card>
      )}
      {secret.document !== undefined && current && (
        <DeleteSecret mount={mount} path={path} onDone={secret.again} />
      )}
    </>
  );
}

function Missing({
  mount,
  path,
  secret,
  number,
}: {
  readonly mount: Mount;
  readonly path: string;
  readonly secret: Secret;
  readonly number: number | undefined;
}) {
  const now = useNow();
  const request = `${mount.path}undelete/${path}`;
  const whyNot = useWhyNotMay(mount.version === 2 ? [request] : []);
  const version = secret.history?.versions.find((entry) => entry.number === number);
  if (secret.history === undefined || version === undefined) {
    return (
      <Empty
        title="There is nothing at this path"
        action={
          <ButtonLink
            to={createSecretPlace(mount.path, parentOf(path))}
            needs={writingArea(mount, parentOf(path))}
          >
            Create a secret
          </ButtonLink>
        }
      >
        It was never written, or is deleted and your token may not see its history.
      </Empty>
    );
  }
  if (versionState(version, secret.history, now) === 'destroyed') {
    return (
      <Empty title={`Version ${version.number} is destroyed`}>
        Its data was permanently removed. Older versions, if any, are listed under Versions.
      </Empty>
    );
  }
  return (
    <Empty
      title={`Version ${version.number} is deleted`}
      action={
        <ActionButton
          label="Undelete"
          kind="primary"
          why={whyNot(request, 'update')}
          title={`Undelete version ${version.number}?`}
          confirm="Undelete"
          act={async () => {
            await call(kvV2Undelete, 'update', { path, versions: [version.number] }, { mount: mount.path });
            secret.again();
          }}
        >
          <p>Reads return it again.</p>
        </ActionButton>
      }
    >
      Its data is still kept and can be undeleted.
    </Empty>
  );
}

function Document({
  document,
  secret,
  version,
  children,
}: {
  readonly secret: SecretAddress;
  readonly version: number;
  readonly document: Readonly<Record<string, unknown>>;
  readonly children?: ReactNode;
}) {
  const [search, setSearch] = useSearchParams();
  const json = search.get('view') === 'json';
  const [shown, setShown] = useState(false);
  const view = (name: string): void =>
    setSearch(
      (before) => {
        if (name === 'JSON') before.set('view', 'json');
        else before.delete('view');
        return before;
      },
      { replace: true },
    );
  return (
    <Card title="Keys and values" actions={<span className="view-bar">{children}</span>}>
      {json ? (
        <pre className="json-text">{shown ? jsonText(document) : jsonText(masked(document))}</pre>
      ) : Object.keys(document).length === 0 ? (
        <Empty title="This secret has no keys" />
      ) : (
        <ValueTable document={document} shown={shown} />
      )}
      <div className="value-tools">
        <Segments value={json ? 'JSON' : 'Rows'} options={['Rows', 'JSON']} onChange={view} />
        <Button kind="quiet" onClick={() => setShown(!shown)}>
          {shown ? <EyeOff /> : <Eye />}
          {shown ? 'Hide all values' : 'Show all values'}
        </Button>
        <CopyButton
          text={jsonText(document)}
          kind="quiet"
          label={
            <>
              <Braces />
              Copy as JSON
            </>
          }
          copied="Copied!"
          secret
        />
        <CopyAsCall
          secret={secret}
          version={version}
          json={jsonText(document)}
          masked={jsonText(masked(document))}
        />
      </div>
    </Card>
  );
}

function masked(document: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.keys(document).map((key) => [key, '••••••••']));
}

function DeleteSecret({
  mount,
  path,
  onDone,
}: {
  readonly mount: Mount;
  readonly path: string;
  readonly onDone: () => void;
}) {
  const go = useGo();
  const two = mount.version === 2;
  const request = two ? `${mount.path}data/${path}` : `${mount.path}${path}`;
  const whyNot = useWhyNotMay([request]);
  return (
    <div className="form-actions">
      <ActionButton
        label={two ? 'Delete this version' : 'Delete secret'}
        kind="danger"
        danger
        why={whyNot(request, 'delete')}
        title={two ? 'Delete the current version?' : `Delete ${path}?`}
        confirm="Delete"
        {...(!two && { typed: confirmWord(path) })}
        act={async () => {
          await call(two ? kvV2Data : kvV1Secret, 'delete', { path }, { mount: mount.path });
          if (two) onDone();
          else go(folderPlace(mount.path, parentOf(path)));
        }}
      >
        {two ? (
          <p>Reads no longer return it. It can be undeleted until it is destroyed.</p>
        ) : (
          <p>It is permanently deleted: this engine keeps no versions.</p>
        )}
      </ActionButton>
    </div>
  );
}
