/** The keys of a new cluster, shown once. */
import { useState } from 'react';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CopyButton, downloadText, SecretValue } from '../../components/copy.tsx';
import { CheckboxField } from '../../components/field.tsx';
import { Card, Notice, PageHeader } from '../../components/page.tsx';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import {
  type InitialKeys,
  initialKeysStore,
  keysFileName,
  keysText,
  keyTitle,
  neededText,
  recoveryText,
} from '../../session/initial-keys.ts';
import { clearSecrets } from '../../session/secrets.ts';

export function InitialKeysPage({ keys }: { readonly keys: InitialKeys }) {
  const [saved, setSaved] = useState(false);
  useUnloadWarning(!saved);
  const { seal } = useCluster();
  // A cluster reports its name only when it is unsealed. Until then its host identifies it.
  const cluster = seal?.clusterName || location.host;
  const text = keysText(keys, cluster);
  const leave = (): void => {
    initialKeysStore.set(undefined);
    // Also forget which keys were copied. That record holds the copied text, and is no longer needed.
    clearSecrets();
  };
  return (
    <div className="narrow wide">
      <PageHeader title="Save these keys now">
        This is the only time they are shown.{' '}
        {keys.recovery
          ? recoveryText(keys, keys.recovery.strict)
          : `${neededText(keys)} each time this cluster starts; anybody with ${keys.keys.length === 1 ? 'it' : 'that many'} can open it.`}
      </PageHeader>
      {keys.encrypted && (
        <Notice tone="info" title="Each key is encrypted for its holder.">
          <p>
            The holder decrypts it before use, where the private PGP key is:{' '}
            <code>
              echo "&lt;{keyTitle(keys).toLowerCase()}&gt;" | base64 --decode | gpg --decrypt --quiet
            </code>
          </p>
        </Notice>
      )}
      <Card title={keys.recovery ? 'Recovery keys' : 'Unseal keys'}>
        <div className="stack">
          {keys.keys.map((key, at) => (
            <SecretValue
              key={key}
              label={`${keyTitle(keys)} ${at + 1}`}
              value={key}
              copied={`Key ${at + 1} copied!`}
            />
          ))}
        </div>
      </Card>
      <Card title="Root token">
        <SecretValue
          label={keys.rootTokenEncrypted ? 'Initial Root Token (encrypted)' : 'Initial Root Token'}
          value={keys.rootToken}
          copied="Root token copied!"
        />
      </Card>
      <div className="form-actions">
        <Button
          kind={saved ? 'secondary' : 'primary'}
          onClick={() => downloadText(keysFileName(cluster), text)}
        >
          Download keys
        </Button>
        <CopyButton text={text} label="Copy all" copied="Keys copied!" secret />
      </div>
      <Card title="Next step">
        <div className="stack">
          <CheckboxField
            label="I have saved the keys and the root token"
            checked={saved}
            onChange={setSaved}
          />
          <div className="form-actions">
            <Button
              kind={saved ? 'primary' : 'secondary'}
              why={saved ? undefined : 'Tick the box first. The keys are not shown again.'}
              onClick={leave}
            >
              {keys.recovery ? 'Continue to log in' : 'Continue to unseal'}
            </Button>
          </div>
        </div>
      </Card>
    </div>
  );
}
