/** One secret: its keys and values, masked. */

import './value-table.css';
import '../../components/daily.css';
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { kvV2Data, kvV2Undelete } from '@holdfast/api/endpoints/kv-v2';
import { Braces } from 'lucide-react';
import { type ReactNode, useEffect, useState } from 'react';
import { useSearchParams } from 'wouter';
import { call } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { jsonText } from '../../api/exact-json.ts';
import { useAcl } from '../../api/use-acl.ts';
import { ButtonLink } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { CopyButton } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Empty, ErrorNotice, Loading, Notice, Rows, Tag } from '../../components/page.tsx';
import { agoText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { useGo } from '../../leaving/use-go.ts';
import { folderRoute, secretRoute } from '../../route-paths.ts';
import type { SecretAddress } from './calls.ts';
import { CopyAsCall } from './copy-as-call.tsx';
import { missingCapabilityText } from './granted-paths.ts';
import { versionState } from './history.ts';
import { parentOf } from './path.ts';
import type { SecretProps } from './secret-layout.tsx';
import { SecretLayout } from './secret-layout.tsx';
import { type Secret, useSecret } from './use-secret.ts';
import { ValueTable } from './value-table.tsx';
import { ValueTools } from './value-tools.tsx';
import { savedStore } from './write.ts';

export default function ShowSecret() {
  const [search] = useSearchParams();
  const version = Number(search.get('version') ?? 0) || 0;
  return (
    <SecretLayout
      // The button is shown only for the current version. Whether a numbered version has data to edit is known only once it is
      // read.
      actions={({ mount, path, may }) =>
        version === 0 &&
        may('data', 'update', 'patch') && (
          <ButtonLink to={secretRoute(mount.path, path, 'edit')} kind="primary">
            {mount.version === 2 ? 'Create new version' : 'Edit'}
          </ButtonLink>
        )
      }
    >
      {(secret) => <SecretView {...secret} version={secret.mount.version === 2 ? version : 0} />}
    </SecretLayout>
  );
}

function SecretView({ mount, path, may, version }: SecretProps & { readonly version: number }) {
  const secret = useSecret(mount, path, version, may);
  const acl = useAcl();
  const now = useNow();
  useEffect(() => () => savedStore.set(''), []);
  if (secret.loading) return <Loading what="Loading the secret" />;
  const isSaved = savedStore.get() === mount.path + path;
  if (secret.denied && (isSaved || (!may('data', 'read') && may('data', 'create', 'update', 'patch')))) {
    const isNew = !isSaved && secret.history === undefined && !may('data', 'update', 'patch');
    return (
      <>
        {isSaved && <Notice tone="success" live title="Saved" />}
        <Empty
          title="The values are hidden from you"
          action={
            isNew && <ButtonLink to={secretRoute(mount.path, path, 'edit')}>Create a secret</ButtonLink>
          }
        >
          Your token can write to this path, but cannot read it.
        </Empty>
      </>
    );
  }
  const latest = secret.current.number;
  const number = secret.version ?? (version > 0 ? version : latest);
  const current = version === 0 || number === latest;
  return (
    <>
      <ErrorNotice
        error={secret.error}
        title="This secret cannot be read"
        denied={isDenied(secret.error) ? missingCapabilityText(acl, mount, path, 'read') : undefined}
      />
      {version > 0 && (!current || secret.document !== undefined) && (
        <Notice
          tone="info"
          title={
            current || !latest
              ? `This is version ${version}.`
              : `This is version ${version}. The current one is ${latest}.`
          }
        >
          <span className="row-actions">
            {secret.document !== undefined && may('data', 'update', 'patch') && (
              <ButtonLink to={secretRoute(mount.path, path, 'edit', { version })} kind="primary">
                Edit from this version
              </ButtonLink>
            )}
            {!current && <ButtonLink to={secretRoute(mount.path, path)}>Show the current version</ButtonLink>}
          </span>
        </Notice>
      )}
      {secret.missing && <Missing mount={mount} path={path} secret={secret} number={number} may={may} />}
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
      {Object.keys(secret.custom).length > 0 && (
        <Card title="Custom metadata">
          <Rows rows={Object.entries(secret.custom).map(([term, value]) => ({ term, value }))} />
        </Card>
      )}
      {secret.document !== undefined && current && may('data', 'delete') && (
        <DeleteSecret mount={mount} path={path} may={may} onDone={secret.again} />
      )}
    </>
  );
}

function Missing({
  mount,
  path,
  may,
  secret,
  number,
}: SecretProps & { readonly secret: Secret; readonly number: number | undefined }) {
  const now = useNow();
  const version = secret.history?.versions.find((entry) => entry.number === number);
  if (secret.history === undefined || version === undefined) {
    return (
      <Empty
        title="There is nothing at this path"
        action={
          may('data', 'create') && (
            <ButtonLink to={secretRoute(mount.path, path, 'edit')}>Create a secret</ButtonLink>
          )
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
        may('undelete', 'update') && (
          <ActionButton
            label="Undelete"
            kind="primary"
            title={`Undelete version ${version.number}?`}
            confirm="Undelete"
            act={async () => {
              await call(kvV2Undelete, 'update', { path, versions: [version.number] }, { mount: mount.path });
              secret.again();
            }}
          >
            <p>Reads return it again.</p>
          </ActionButton>
        )
      }
    >
      Its data is still kept and can be undeleted.
      {!may('undelete', 'update') && ' Your policy does not allow that: ask an administrator.'}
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
      <ValueTools view={json ? 'JSON' : 'Rows'} onView={view} shown={shown} onShown={setShown}>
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
      </ValueTools>
      {json ? (
        <pre className="json-text">{shown ? jsonText(document) : jsonText(masked(document))}</pre>
      ) : Object.keys(document).length === 0 ? (
        <Empty title="This secret has no keys" />
      ) : (
        <ValueTable document={document} shown={shown} />
      )}
    </Card>
  );
}

function masked(document: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.keys(document).map((key) => [key, '••••••••']));
}

function DeleteSecret({ mount, path, may, onDone }: SecretProps & { readonly onDone: () => void }) {
  const go = useGo();
  const isV2 = mount.version === 2;
  return (
    <div className="form-actions">
      <ActionButton
        label={isV2 ? 'Delete this version' : 'Delete secret'}
        kind="danger"
        danger
        title={isV2 ? 'Delete the current version?' : `Delete ${path}?`}
        confirm="Delete"
        {...(!isV2 && { typed: confirmWord(path) })}
        act={async () => {
          await call(isV2 ? kvV2Data : kvV1Secret, 'delete', { path }, { mount: mount.path });
          if (isV2) onDone();
          else go(folderRoute(mount.path, parentOf(path)));
        }}
      >
        {isV2 ? (
          <p>
            Reads no longer return it. It can be undeleted until it is destroyed.
            {!may('undelete', 'update') && ' You would need an administrator for that.'}
          </p>
        ) : (
          <p>It is permanently deleted: this engine keeps no versions.</p>
        )}
      </ActionButton>
    </div>
  );
}
