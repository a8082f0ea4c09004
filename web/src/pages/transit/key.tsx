/** One key of a transit engine: its versions, its settings, and its deletion. */
import {
  transitBackup,
  transitKey,
  transitKeyConfig,
  transitKeyRotate,
  transitKeyTrim,
} from '@holdfast/api/endpoints/transit-keys';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenial, useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { CopyButton, downloadText } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { TextField } from '../../components/field.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, ErrorNotice, Loading, PageHeader, Tag } from '../../components/page.tsx';
import { durationText, utcText } from '../../components/time.ts';
import { EndpointCard } from '../../forms/summary-card.tsx';
import { keyUseRoute, transitRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';
import { actionsOf, variantsOf } from './actions.ts';
import { ExportKey } from './export-key.tsx';

const SETTINGS_MORE = ['exportable', 'allow_plaintext_backup'];

export default function KeyPage() {
  const { mount, name } = useRouteParams();
  const { answer, error, loading, again } = useRead(transitKey, { name }, { mount });
  const acl = useAcl();
  const first =
    answer && actionsOf(answer.data).find((action) => variantsOf(acl, action, mount, name).length > 0);
  return (
    <>
      <PageHeader
        title={name}
        crumbs={mountCrumbs(mount, transitRoute(mount))}
        tags={answer !== undefined && <Tag tone="info">{String(answer.data['type'])}</Tag>}
        actions={
          first !== undefined && (
            <ButtonLink to={keyUseRoute(mount, name, first.name)} kind="primary">
              Use the key
            </ButtonLink>
          )
        }
      />
      <ErrorNotice error={error} title="This key cannot be shown" />
      {loading && <Loading what="Loading the key" />}
      {answer !== undefined && <Versions mount={mount} name={name} data={answer.data} onChange={again} />}
      {answer !== undefined && <Settings mount={mount} name={name} data={answer.data} onChange={again} />}
      {answer !== undefined && <KeyActions mount={mount} name={name} data={answer.data} onChange={again} />}
    </>
  );
}

type KeyProps = {
  readonly mount: string;
  readonly name: string;
  /** The key, as the server returns it. */
  readonly data: Json;
  readonly onChange: () => void;
};

function Versions({ mount, name, data, onChange }: KeyProps) {
  const whyNot = useDenial(`${mount}keys/${name}/rotate`, 'update');
  const versions = versionsOf(data);
  const period = Number(data['auto_rotate_period'] ?? 0);
  return (
    <Card
      title="Versions"
      actions={
        <ActionButton
          label="Rotate"
          why={whyNot}
          title={`Rotate ${name}?`}
          confirm="Rotate"
          act={() => call(transitKeyRotate, 'update', { name }, { mount }).then(onChange)}
        >
          <p>A new version protects new data. Older ciphertexts and signatures stay valid.</p>
        </ActionButton>
      }
    >
      <p className="help">
        {period > 0
          ? `The key is rotated automatically when its latest version is ${durationText(period)} old.`
          : 'The key is rotated only manually.'}
      </p>
      <ItemTable label="Versions" items={versions} text={({ number }) => String(number)}>
        {(version) => ({
          key: version.number,
          Version: version.number,
          Created: version.made === undefined ? '–' : utcText(version.made),
          Use: (
            <Tag tone={version.isLatest ? 'success' : 'neutral'}>
              {version.isLatest ? 'Protects new data' : 'Reads old data'}
            </Tag>
          ),
          'Public key':
            version.publicKey === '' ? (
              <span className="muted">–</span>
            ) : (
              <CopyButton text={version.publicKey} label="Copy" copied="Public key copied!" />
            ),
        })}
      </ItemTable>
    </Card>
  );
}

function Settings({ mount, name, data, onChange }: KeyProps) {
  const whyNot = useDenial(`${mount}keys/${name}/config`, 'update');
  return (
    <EndpointCard
      endpoint={transitKeyConfig}
      data={data}
      facts={[
        {
          term: 'Derived',
          value: data['derived'] === true ? 'Yes: every operation requires a context' : 'No',
        },
        { term: 'Imported', value: data['imported_key'] === true ? 'Yes' : 'No' },
      ]}
      why={whyNot}
      onSaved={onChange}
      mount={mount}
      form={() => ({ values: { name }, more: SETTINGS_MORE })}
    />
  );
}

function KeyActions({ mount, name, data, onChange }: KeyProps) {
  const [oldest, setOldest] = useState('');
  const paths = {
    trim: `${mount}keys/${name}/trim`,
    backup: `${mount}backup/${name}`,
    key: `${mount}keys/${name}`,
  };
  const whyNot = useDenialReason(Object.values(paths));
  const decryptsFrom = Number(data['min_decryption_version'] ?? 1);
  const encryptsFrom = Number(data['min_encryption_version'] ?? 0);
  return (
    <ActionsCard title="Key actions">
      <ExportKey mount={mount} name={name} data={data} />
      <ActionRow
        title="Back up"
        text="Downloads the key with all its versions in plaintext. Everybody who has the file can decrypt everything."
      >
        <ActionButton
          label="Download backup"
          title={`Download the key material of ${name}?`}
          confirm="Download"
          danger
          kind="secondary"
          why={
            whyNot(paths.backup, 'read') ??
            (data['exportable'] === true && data['allow_plaintext_backup'] === true
              ? undefined
              : 'Allow export and plaintext backup in the settings first. Neither can be undone.')
          }
          act={async () => {
            const answer = await call(transitBackup, 'read', { name }, { mount });
            downloadText(`${name}.transit-backup`, String(answer.data['backup']));
          }}
        >
          <p>Restrict access to the file, and delete it once the key is restored.</p>
        </ActionButton>
      </ActionRow>
      <ActionRow title="Trim" text="Deletes old versions. Their ciphertexts can never be decrypted again.">
        <ActionButton
          label="Delete old versions"
          title={`Delete old versions of ${name}?`}
          confirm="Delete versions"
          danger
          kind="secondary"
          why={
            whyNot(paths.trim, 'update') ??
            (decryptsFrom > 1 && encryptsFrom > 0
              ? undefined
              : 'Raise the minimum decryption and encryption versions in the settings first.')
          }
          blocked={/^\d+$/.test(oldest.trim()) ? undefined : 'Enter the oldest version to keep.'}
          act={async () => {
            const values = { name, min_available_version: Number(oldest) };
            await call(transitKeyTrim, 'update', values, { mount });
            setOldest('');
            onChange();
          }}
        >
          <TextField
            label="Oldest version to keep"
            value={oldest}
            onChange={setOldest}
            inputMode="numeric"
            help={`At most ${Math.min(decryptsFrom, encryptsFrom)}.`}
          />
        </ActionButton>
      </ActionRow>
      <DeleteAction
        what="key"
        name={name}
        text="Deletes the key with all its versions."
        why={
          whyNot(paths.key, 'delete') ??
          (data['deletion_allowed'] === true
            ? undefined
            : 'Tick “Deletion allowed” in the settings first. It protects keys that are still needed.')
        }
        act={() => call(transitKey, 'delete', { name }, { mount })}
        leavesTo={transitRoute(mount)}
      >
        Everything that was encrypted with <strong>{name}</strong> is permanently lost, on all clusters.
      </DeleteAction>
    </ActionsCard>
  );
}

type Version = {
  readonly number: number;
  /** The creation time in RFC 3339; undefined if the server does not report it. */
  readonly made: string | undefined;
  readonly publicKey: string;
  readonly isLatest: boolean;
};

/** The versions of a key as the server lists them. The newest first. Keys for HMACs have versions that are not listed. */
function versionsOf(key: Json): readonly Version[] {
  const latest = Number(key['latest_version'] ?? 1);
  const listed = Object.entries(typeof key['keys'] === 'object' ? (key['keys'] ?? {}) : {});
  if (listed.length === 0) return [{ number: latest, made: undefined, publicKey: '', isLatest: true }];
  return listed
    .map(([number, facts]: [string, unknown]) => ({
      number: Number(number),
      ...factsOf(facts),
      isLatest: Number(number) === latest,
    }))
    .sort((a, b) => b.number - a.number);
}

/** Parses one version's entry: its creation time in seconds since 1970 or, for a key with a public part, an object. */
function factsOf(facts: unknown): Pick<Version, 'made' | 'publicKey'> {
  if (typeof facts === 'number') return { made: new Date(facts * 1000).toISOString(), publicKey: '' };
  const { creation_time: made, public_key: publicKey } = { ...(facts as Json) };
  return { made: typeof made === 'string' ? made : undefined, publicKey: String(publicKey ?? '') };
}
