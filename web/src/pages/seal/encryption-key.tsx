/** The key that encrypts new writes, the root key above it, and their rotation. */
import { sysKeyStatus, sysRotate, sysRotateConfig, sysRotateRoot } from '@holdfast/api/endpoints/sys-seal';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { list, number, text } from '../../cluster/json-fields.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { CheckboxField } from '../../components/field.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows, Warnings } from '../../components/page.tsx';
import { numberText, utcText } from '../../components/time.ts';
import { SettingsCard } from '../secrets/settings-card.tsx';
import { SealLayout } from './layout.tsx';

const ROTATE = 'sys/rotate';
const ROTATE_ROOT = 'sys/rotate/root';
const EVERY_MS = 5_000;
const CONFIG = 'sys/rotate/config';

export default function EncryptionKey() {
  const whyNot = useDenialReason([ROTATE, ROTATE_ROOT, CONFIG]);
  return (
    <SealLayout>
      {() => (
        <>
          <CurrentKeys whyNotRotate={(path) => whyNot(path, 'update', 'sudo')} />
          <SettingsCard
            title="Automatic rotation"
            endpoint={sysRotateConfig}
            why={whyNot(CONFIG, 'update')}
            form={(settings) => ({
              fields: ['enabled', 'interval', 'max_operations'],
              initial: { ...settings, interval: settings['interval'] || '0' },
              required: ['interval', 'max_operations'],
              labels: {
                enabled: 'Rotate automatically',
                interval: 'Maximum age',
                max_operations: 'Maximum encryptions',
              },
              help: {
                enabled: 'The encryption key is rotated as soon as it reaches either limit.',
                interval: 'At least 24h, such as 720h for 30 days. 0 sets no limit.',
                max_operations: 'AES-GCM is safe for about four billion encryptions with one key.',
              },
            })}
          />
        </>
      )}
    </SealLayout>
  );
}

function CurrentKeys({ whyNotRotate }: { readonly whyNotRotate: (path: string) => string | undefined }) {
  const { answer, error, loading, again } = useRead(sysKeyStatus, {}, { everyMs: EVERY_MS });
  const [isRotated, setRotated] = useState(false);
  const rotate = async (): Promise<void> => {
    setRotated(false);
    await call(sysRotate, 'update').finally(again);
    setRotated(true);
  };
  const key = error === undefined ? answer?.data : undefined;
  return (
    <>
      <Card
        title="Current key"
        actions={
          <ActionButton
            label="Rotate now"
            why={whyNotRotate(ROTATE)}
            title="Rotate the encryption key?"
            confirm="Rotate"
            act={rotate}
          >
            <p>
              New writes use a new key. Older keys stay in the keyring to read existing data. The key shares
              do not change, and nothing is interrupted.
            </p>
          </ActionButton>
        }
      >
        <ErrorNotice error={error} title="The key status is unknown" />
        {loading && <Loading what="Loading the key status" />}
        {isRotated && <Notice tone="success" live title="The encryption key was rotated." />}
        {key !== undefined && (
          <Rows
            rows={[
              { term: 'Term', value: numberText(number(key['term'])) },
              { term: 'Installed', value: utcText(text(key['install_time'])) },
              { term: 'Encryptions (approximate)', value: numberText(number(key['encryptions'])) },
            ]}
          />
        )}
      </Card>
      <RootKey status={key} why={whyNotRotate(ROTATE_ROOT)} again={again} />
    </>
  );
}

function RootKey(props: {
  readonly status: Json | undefined;
  readonly why: string | undefined;
  readonly again: () => void;
}) {
  const { status, why, again } = props;
  const [revokes, setRevokes] = useState(false);
  const [warnings, setWarnings] = useState<readonly string[]>();
  const rotate = async (): Promise<void> => {
    setWarnings(undefined);
    const answer = await call(sysRotateRoot, 'update', { revoke_batch_tokens: revokes }).finally(again);
    setWarnings(answer.warnings);
    setRevokes(false);
  };
  const pending = list(status?.['credentials_pending']).join(', ');
  const rotated = text(status?.['root_key_rotation_time']);
  return (
    <Card
      title="Root key"
      actions={
        <ActionButton
          label="Rotate the root key"
          why={why}
          title="Rotate the root key?"
          confirm="Rotate"
          act={rotate}
        >
          <p>
            The former root key and encryption keys decrypt nothing that is written afterwards. Standby nodes
            and secondaries follow without downtime.
          </p>
          <p>The key shares stay valid. If they have leaked, rekey first.</p>
          <CheckboxField
            label="Revoke all batch tokens"
            checked={revokes}
            onChange={setRevokes}
            help="Use this after a leak: the former keys can forge them. It includes batch tokens kept for DR operations, and OIDC access tokens."
          />
        </ActionButton>
      }
    >
      {warnings !== undefined && <Notice tone="success" live title="The root key was rotated." />}
      <Warnings lines={warnings ?? []} />
      {pending !== '' && (
        <Notice tone="warning" title={`Replication credentials are not yet replaced: ${pending}.`} />
      )}
      {status?.['root_key_id'] !== undefined && (
        <Rows
          rows={[
            { term: 'ID', value: <code>{text(status['root_key_id'])}</code> },
            { term: 'Generation', value: numberText(number(status['root_key_generation'])) },
            { term: 'Last rotated', value: rotated === '' ? 'Never' : utcText(rotated) },
          ]}
        />
      )}
    </Card>
  );
}
