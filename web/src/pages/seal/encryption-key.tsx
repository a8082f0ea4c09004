/** The key that encrypts new writes, and its rotation. */
import { sysKeyStatus, sysRotate, sysRotateConfig } from '@holdfast/api/endpoints/sys-seal';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { number, text } from '../../cluster/members.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows } from '../../components/page.tsx';
import { numberText, utcText } from '../../components/time.ts';
import { SettingsCard } from '../secrets/settings-card.tsx';
import { SealLayout } from './layout.tsx';

const ROTATE = 'sys/rotate';
const CONFIG = 'sys/rotate/config';

export default function EncryptionKey() {
  const whyNot = useWhyNotMay([ROTATE, CONFIG]);
  return (
    <SealLayout>
      {() => (
        <>
          <CurrentKey whyNotRotate={whyNot(ROTATE, 'update', 'sudo')} />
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
                enabled: 'The key is rotated as soon as it reaches either limit.',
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

function CurrentKey({ whyNotRotate }: { readonly whyNotRotate: string | undefined }) {
  const { answer, error, loading, again } = useRead(sysKeyStatus);
  const [isRotated, setRotated] = useState(false);
  const rotate = async (): Promise<void> => {
    setRotated(false);
    await call(sysRotate, 'update').finally(again);
    setRotated(true);
  };
  const key = error === undefined ? answer?.data : undefined;
  return (
    <Card
      title="Current key"
      actions={
        <ActionButton
          label="Rotate now"
          why={whyNotRotate}
          title="Rotate the encryption key?"
          confirm="Rotate"
          act={rotate}
        >
          <p>
            New writes use a new key. Older keys stay in the keyring to read existing data. The key shares do
            not change, and nothing is interrupted.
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
  );
}
