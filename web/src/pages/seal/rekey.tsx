/**
 * Replaces the unseal keys or recovery keys. The attempt lives on the server, so each holder may use another browser. A rekey
 * that starts here is always verified: the current keys stay valid until a quorum of the new ones was entered.
 */
import * as endpoints from '@holdfast/api/endpoints/sys-rekey';
import { useState } from 'react';
import { type ApiResponse, call, type Json } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import type { Seal } from '../../cluster/facts.ts';
import { list, number, text } from '../../cluster/json-fields.ts';
import { keyName } from '../../cluster/labels.ts';
import { Button } from '../../components/button.tsx';
import { CopyButton, SecretValue } from '../../components/copy.tsx';
import { TextField, TokenField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, ErrorNotice, Loading, Notice, Progress, Warnings } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGuard } from '../../leaving/use-guard.ts';
import { copiedStore, isCopied } from '../../session/secrets.ts';
import { useStore } from '../../session/use-store.ts';
import { checkShares } from '../start/shares.ts';
import { SealLayout } from './layout.tsx';

const OF_UNSEAL_KEYS = {
  init: endpoints.sysRekeyInit,
  update: endpoints.sysRekeyUpdate,
  verify: endpoints.sysRekeyVerify,
};
const OF_RECOVERY_KEYS = {
  init: endpoints.sysRekeyRecoveryKeyInit,
  update: endpoints.sysRekeyRecoveryKeyUpdate,
  verify: endpoints.sysRekeyRecoveryKeyVerify,
};
const EVERY_MS = 2_000;
const KEYS_LOST = { title: 'Leave without the new keys?', text: 'They are shown only on this page.' };

type Outcome = {
  readonly keys: readonly string[];
  readonly isActive: boolean;
  /** Whether the new keys were verified. A rekey that was started elsewhere may activate its keys without verification. */
  readonly isVerified: boolean;
  readonly warnings: readonly string[];
};
const NO_OUTCOME: Outcome = { keys: [], isActive: false, isVerified: false, warnings: [] };

export default function RekeyPage() {
  return <SealLayout>{(seal) => <Rekey seal={seal} />}</SealLayout>;
}

function Rekey({ seal }: { readonly seal: Seal }) {
  const paths = seal.auto === undefined ? OF_UNSEAL_KEYS : OF_RECOVERY_KEYS;
  const name = keyName(seal);
  const [outcome, setOutcome] = useState(NO_OUTCOME);
  const attempt = useRead(paths.init, {}, { everyMs: EVERY_MS });
  const status = attempt.answer?.data;
  const verifies = text(status?.['verification_nonce']) !== '';
  const verification = useRead(paths.verify, {}, { everyMs: EVERY_MS, when: verifies });
  const cancelling = useSending();
  const copied = useStore(copiedStore);
  const hasKeys = outcome.keys.length > 0;
  // Verification needs only a quorum of the keys, so it does not show that all are saved.
  const isSaved = outcome.isVerified && outcome.keys.every((key) => isCopied(copied, key));
  useGuard(hasKeys && !isSaved ? KEYS_LOST : undefined);

  const submitTo = (path: 'update' | 'verify', nonce: unknown) => async (key: string) => {
    const answer = await call(paths[path], 'update', { key, nonce }).finally(() => {
      attempt.again();
      verification.again();
    });
    if (answer.data['complete'] === true) setOutcome((before) => outcomeOf(answer, before));
  };
  const start = async (fields: Json): Promise<void> => {
    await call(paths.init, 'update', { ...fields, require_verification: true });
    setOutcome(NO_OUTCOME);
    attempt.again();
  };
  const cancel = async (): Promise<void> => {
    await call(paths.init, 'delete', { nonce: status?.['nonce'] });
    setOutcome(NO_OUTCOME);
    attempt.again();
  };

  return (
    <Card title={`Replace the ${name}s`}>
      <div className="stack">
        <ErrorNotice error={attempt.error ?? cancelling.failure} />
        {attempt.loading && <Loading what="Loading the rekey" />}
        {outcome.isActive && <Notice tone="success" live title={`The new ${name}s are active.`} />}
        <Warnings lines={[...outcome.warnings, ...(attempt.answer?.warnings ?? [])]} />
        {hasKeys && <NewKeys keys={outcome.keys} name={name} />}
        {status?.['started'] === false && hasKeys && (
          <div className="form-actions">
            <Button onClick={() => setOutcome({ ...outcome, keys: [] })}>I have saved all keys</Button>
          </div>
        )}
        {status?.['started'] === false && !hasKeys && <Start seal={seal} start={start} />}
        {status?.['started'] === true && (
          <KeyEntry
            key={String(verifies)}
            label={`${verifies ? 'New' : 'Current'} ${name}`}
            help={
              verifies
                ? 'The current keys stay valid until a quorum of the new ones was entered.'
                : 'The browser that enters the last key shows the new keys.'
            }
            done={number((verifies ? verification.answer?.data : status)?.['progress']) ?? 0}
            total={number(status[verifies ? 't' : 'required']) ?? 0}
            submit={
              verifies
                ? submitTo('verify', status['verification_nonce'])
                : submitTo('update', status['nonce'])
            }
            cancel={() => void cancelling.send(cancel)}
          />
        )}
      </div>
    </Card>
  );
}

/**
 * Updates the outcome from a response that completes a stage. The last of the current key shares returns the new keys, and the
 * last share of the verification activates them.
 */
function outcomeOf({ data, warnings }: ApiResponse, before: Outcome): Outcome {
  const keys = list(data['keys_base64']).map(String);
  return {
    keys: keys.length > 0 ? keys : before.keys,
    isVerified: keys.length === 0,
    isActive: data['verification_required'] !== true,
    warnings,
  };
}

function Start({ seal, start }: { readonly seal: Seal; readonly start: (fields: Json) => Promise<void> }) {
  const typed = useDraft('rekey', { shares: String(seal.shares), threshold: String(seal.threshold) });
  const { shares, threshold } = typed.value;
  const errors = checkShares(shares, threshold);
  return (
    <Form
      submit="Start a rekey"
      why={(errors.shares ?? errors.threshold) && 'Correct the numbers first.'}
      act={() => start({ secret_shares: Number(shares), secret_threshold: Number(threshold) })}
    >
      <p>
        A quorum of the current key holders approves the new keys, which then apply to every cluster of the
        replication set. The root key is replaced too. To encrypt the new keys with PGP, use{' '}
        <code>holdfast operator rekey</code>.
      </p>
      <TextField
        label="Key shares"
        inputMode="numeric"
        {...bindField(typed, 'shares')}
        error={errors.shares}
      />
      <TextField
        label="Key threshold"
        inputMode="numeric"
        {...bindField(typed, 'threshold')}
        error={errors.threshold}
      />
    </Form>
  );
}

function KeyEntry(props: {
  readonly label: string;
  readonly help: string;
  readonly done: number;
  readonly total: number;
  readonly submit: (key: string) => Promise<void>;
  readonly cancel: () => void;
}) {
  const { label, help, done, total, submit, cancel } = props;
  const [key, setKey] = useState('');
  return (
    <Form
      submit="Submit key"
      why={key === '' ? 'Enter a key.' : undefined}
      act={() => submit(key).then(() => setKey((now) => (now === key ? '' : now)))}
      failed="The key was not accepted"
      cancel={<Button onClick={cancel}>Cancel the rekey</Button>}
    >
      <Progress label="Keys entered" done={done} total={total} text={`${done} of ${total}`} />
      <TokenField label={label} help={help} value={key} onChange={setKey} />
    </Form>
  );
}

function NewKeys({ keys, name }: { readonly keys: readonly string[]; readonly name: string }) {
  const all = keys.map((key, at) => `Key ${at + 1}: ${key}`).join('\n');
  return (
    <>
      <Notice tone="warning" title={`Save the new ${name}s now.`}>
        <p>
          They are shown only here. Keep the previous keys as long as the backups that were taken with them.
        </p>
      </Notice>
      {keys.map((key, at) => (
        <SecretValue key={key} label={`Key ${at + 1}`} value={key} copied={`Key ${at + 1} copied!`} />
      ))}
      <div className="form-actions">
        <CopyButton text={all} label="Copy all" copied="Keys copied!" secret />
      </div>
    </>
  );
}
