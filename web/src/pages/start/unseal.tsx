/** The unseal page, which takes one key share at a time. Each holder may use another browser, because the server keeps the count. */
import type { RestoreProgress } from '@holdfast/api/conversion-status';
import { sysUnseal } from '@holdfast/api/endpoints/sys-seal';
import { type FormEvent, useRef, useState } from 'react';
import { call } from '../../api/call.ts';
import { pendingRestore, type Seal } from '../../cluster/facts.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { clusterStore, refresh } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { CheckboxField, TokenField } from '../../components/field.tsx';
import { FailedRounds, KeyRefusal } from '../../components/key-refusal.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, Notice, PageHeader, Progress } from '../../components/page.tsx';
import { lazyPage } from '../../lazy-page.tsx';
import { Deployment } from '../overview/deployment.tsx';

/** How the keys are used: `migrate` approves a pending migration, and `recover` does without the key service. */
type Purpose = { readonly migrate?: true; readonly recover?: true };

const PendingRestore = lazyPage<{ readonly restore: RestoreProgress }>(
  () => import('../restore/pending.tsx'),
);

type SealedTexts = {
  readonly title: string;
  readonly lead: string;
  readonly keyLabel: string;
  readonly keyHelp: string;
  /** The node is waiting for its key service. Keys are accepted only to unseal it without that service. */
  readonly waits: boolean;
};

const ENCRYPTED = 'A PGP-encrypted key must first be decrypted by its holder.';
const RECOVERY_KEY = {
  keyLabel: 'Recovery key',
  keyHelp: `One of the current recovery keys. A DR secondary uses those of its primary. ${ENCRYPTED}`,
} as const;

/** The texts and actions of the sealed page, by the reason for the seal. */
function sealedTexts(auto: Seal['auto']): SealedTexts {
  if (auto === undefined) {
    return {
      title: 'Unseal',
      lead: 'This node is sealed and cannot decrypt its data. Key holders enter their unseal keys here or in their own browsers.',
      keyLabel: 'Unseal key',
      keyHelp: `One of the keys from the initialization or the last rekey. ${ENCRYPTED}`,
      waits: false,
    };
  }
  switch (auto.state) {
    case 'migration':
      return {
        title: 'Migrate the seal',
        lead: `This server is configured to migrate to the ${auto.type} seal. Key holders approve the migration by entering their keys here or in their own browsers.`,
        keyLabel: 'Current key',
        keyHelp: `An unseal key or recovery key of this cluster. The same keys stay valid, as ${auto.type === 'shamir' ? 'unseal' : 'recovery'} keys. ${ENCRYPTED}`,
        waits: false,
      };
    case 'sealed-by-operator':
      return {
        title: 'Unseal',
        lead: 'An operator sealed this node. Key holders enter their recovery keys here or in their own browsers. A restart also unseals it.',
        ...RECOVERY_KEY,
        waits: false,
      };
    case 'misconfigured':
      return {
        title: 'The seal is misconfigured',
        lead: 'The configured seal does not match the stored root key. Correct the configuration and restart this server.',
        ...RECOVERY_KEY,
        waits: true,
      };
    default:
      return {
        title: 'Waiting for the key service',
        lead: `This node unseals itself as soon as its ${auto.type} seal works. It keeps retrying, and needs no restart.`,
        ...RECOVERY_KEY,
        waits: true,
      };
  }
}

export default function Unseal() {
  const restore = pendingRestore(useCluster().seal);
  return restore ? <PendingRestore restore={restore} /> : <Sealed />;
}

function Sealed() {
  const auto = useCluster().seal?.auto;
  const [recovers, setRecovers] = useState(false);
  const words = sealedTexts(auto);
  const migrates = auto?.state === 'migration';
  const mayRecover = auto !== undefined && !auto.strict && !migrates;
  const recover = mayRecover && recovers;
  return (
    <div className="narrow">
      <PageHeader title={words.title}>
        {words.lead} <ManualLink runbook="a-server-is-sealed" />
      </PageHeader>
      {words.waits && (
        <Notice tone="warning" title="Why this node is sealed">
          <p>{auto?.reason}</p>
        </Notice>
      )}
      {mayRecover && (
        <Card title="If the key service is lost">
          <CheckboxField
            label="Unseal with the recovery keys, without the key service"
            checked={recovers}
            onChange={setRecovers}
            help="A quorum of recovery keys decrypts the root key. Each restart needs them again until a working seal is configured."
          />
        </Card>
      )}
      {(!words.waits || recover) && (
        <KeyEntry
          words={words}
          purpose={{ ...(migrates && { migrate: true }), ...(recover && { recover }) }}
        />
      )}
      <Deployment />
    </div>
  );
}

function KeyEntry({ words, purpose }: { readonly words: SealedTexts; readonly purpose: Purpose }) {
  const { seal } = useCluster();
  const [key, setKey] = useState('');
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const [repeated, setRepeated] = useState(false);
  const field = useRef<HTMLInputElement>(null);

  const send = async (body: { readonly key?: string; readonly reset?: true }): Promise<void> => {
    setBusy(true);
    setError(undefined);
    setRepeated(false);
    // A key holder who keeps typing while the request is in flight loses nothing.
    const clear = (): void => setKey((now) => (now === body.key ? '' : now));
    const before = clusterStore.get().seal?.progress ?? 0;
    try {
      const { data } = await call(
        sysUnseal,
        'update',
        { ...body, ...purpose, reject_wrong_key: true },
        { token: null },
      );
      // The server ignores a repeated key without saying so. Unchanged progress reveals it.
      setRepeated(
        body.key !== undefined && data['sealed'] === true && data['progress'] === before && before > 0,
      );
      clear();
    } catch (failure) {
      setError(failure);
    }
    await refresh();
    setBusy(false);
    // Return the focus to the field for the next key holder, who may use only the keyboard.
    field.current?.focus();
  };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (key !== '' && !busy) void send({ key });
  };

  return (
    <Card title="Enter a key">
      <form className="stack" noValidate onSubmit={submit}>
        {seal !== undefined && (
          <Progress
            label="Unseal progress"
            done={seal.progress}
            total={seal.threshold}
            text={`${seal.progress} / ${seal.threshold} keys provided`}
          />
        )}
        {seal !== undefined && (
          <FailedRounds failedRounds={seal.failedRounds} missing={seal.threshold - seal.progress} />
        )}
        <TokenField
          ref={field}
          label={words.keyLabel}
          value={key}
          onChange={setKey}
          autoFocus
          help={words.keyHelp}
        />
        <KeyRefusal error={error} />
        {repeated && <Notice tone="info" live title="That key was already provided: it counts once." />}
        <div className="form-actions">
          <Button type="submit" kind="primary" busy={busy} why={key === '' ? 'Enter a key.' : undefined}>
            {purpose.migrate ? 'Migrate' : 'Unseal'}
          </Button>
          {(seal?.progress ?? 0) > 0 && (
            <Button onClick={() => busy || void send({ reset: true })}>Start again</Button>
          )}
        </div>
      </form>
    </Card>
  );
}
