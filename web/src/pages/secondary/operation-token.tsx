/**
 * The page that generates a DR operation token. The key ceremony, called an attempt, is stored on the server, so each key holder
 * may use another browser and all of them see its progress. The one-time password exists only in the browser that started the
 * attempt.
 */

import { sysGenerateOperationTokenAttempt } from '@holdfast/api/endpoints/sys-generate-root';
import { pgpKeyFromText } from '@holdfast/api/pgp-key';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { flushSync } from 'react-dom';
import { type ApiResponse, call } from '../../api/call.ts';
import { newOtp } from '../../api/operation-token.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { useCluster, useWhyNot } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CopyButton, SecretValue } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { CheckboxField, TokenField } from '../../components/field.tsx';
import { FailedRounds, KeyRefusal } from '../../components/key-refusal.tsx';
import { Card, ErrorNotice, Loading, Notice, Progress, Rows } from '../../components/page.tsx';
import { PgpKeyField } from '../../components/pgp-key-field.tsx';
import { useSending } from '../../components/use-sending.ts';
import { confirmLeaving, type Loss } from '../../leaving/guards.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { copiedStore, dropSecrets, holdsOnlyCopy, keepSecret, secretsStore } from '../../session/secrets.ts';
import { useSecret, useStore } from '../../session/use-store.ts';
import { type Attempt, attemptStage, parseAttempt } from './attempt.ts';
import { dropAttempt } from './attempt-secrets.ts';
import { Decode, Decrypt } from './decode.tsx';
import { tokenUses } from './token-uses.ts';
import { useShare } from './use-share.ts';

/** The polling interval. Every browser sees the progress of the others within this time. */
const POLL_MS = 1_000;

export default function OperationToken() {
  const whyNot = useWhyNot('generate-operation-token');
  const reading = useRead(sysGenerateOperationTokenAttempt, {}, { token: null, everyMs: POLL_MS });
  const otp = useSecret('otp');
  const nonce = useSecret('otp-nonce');
  const encoded = useSecret('encoded-token');
  const read = useRef(reading.answer);
  read.current = reading.answer;
  const [begun, setBegun] = useState<{ readonly attempt: Attempt; readonly over: ApiResponse | undefined }>();
  if (reading.answer === undefined) {
    return reading.error === undefined ? (
      <Loading what="Loading the attempt" />
    ) : (
      <>
        <ErrorNotice error={reading.error} title="The attempt cannot be shown" />
        {hasStatus(reading.error, 403) && (
          <Notice tone="info" title="This server requires a token to start an attempt.">
            <p>
              You can also use a batch token that was created on the primary in advance, with a policy for
              these operations. Enter it under Promote, Update Primary or Manage.
            </p>
          </Notice>
        )}
      </>
    );
  }
  // The response that started the attempt is newer than the last poll, so it is used until the next poll.
  const attempt =
    begun !== undefined && begun.over === reading.answer ? begun.attempt : parseAttempt(reading.answer.data);
  const started = (newAttempt: Attempt): void => {
    flushSync(() => setBegun({ attempt: newAttempt, over: read.current }));
    reading.again();
  };
  const stage = attemptStage(attempt, { otp, nonce, encoded });
  switch (stage) {
    case 'finished':
    case 'finished-elsewhere':
      return (
        <>
          <Superseded attempt={attempt} />
          <Finished key={stage} encoded={encoded} />
        </>
      );
    case 'running':
      return <Running key={attempt.nonce} attempt={attempt} again={reading.again} />;
    case 'replaced':
      return (
        <>
          <Ended outcome="cancelled">It was cancelled, and another one was started in another browser.</Ended>
          <Running key={attempt.nonce} attempt={attempt} again={reading.again} />
        </>
      );
    case 'cancelled':
      return (
        <>
          <Ended outcome="cancelled">
            It was cancelled in another browser. Start again when it is needed.
          </Ended>
          <Start attempt={attempt} why={whyNot} onStarted={started} />
        </>
      );
    case 'idle':
      return (
        <>
          <EndOfSeen attempt={attempt} />
          <Start attempt={attempt} why={whyNot} onStarted={started} />
        </>
      );
  }
}

function Ended({
  outcome,
  children,
}: {
  readonly outcome: 'cancelled' | 'completed';
  readonly children: ReactNode;
}) {
  return (
    <Notice
      tone={outcome === 'completed' ? 'success' : 'warning'}
      live
      title={outcome === 'completed' ? 'The attempt is complete' : 'The attempt was cancelled'}
    >
      <p>{children}</p>
    </Notice>
  );
}

/** Tells a key holder how the attempt that this browser last displayed has ended. */
function EndOfSeen({ attempt: { last } }: { readonly attempt: Attempt }) {
  const seen = useSecret('seen-nonce');
  if (last === undefined || last.nonce !== seen) return null;
  return last.outcome === 'completed' ? (
    <Ended outcome="completed">
      The last key was entered. The browser that started the attempt can read the operation token.
    </Ended>
  ) : (
    <Ended outcome="cancelled">It was cancelled in another browser, with the keys entered so far.</Ended>
  );
}

/** The form that starts an attempt, after the user has generated a one-time password or entered a PGP key. */
function Start({
  attempt,
  why,
  onStarted,
}: {
  readonly attempt: Attempt;
  readonly why: string | undefined;
  readonly onStarted: (attempt: Attempt) => void;
}) {
  const otp = useSecret('otp');
  const [pgp, setPgp] = useState(false);
  const pgpKey = useDraft('pgp-key', '');
  const { busy, failure, send } = useSending();
  const ready = pgp ? pgpKey.value.trim() !== '' : otp !== undefined;

  const start = async (): Promise<void> => {
    const body = pgp ? { pgp_key: pgpKeyFromText(pgpKey.value) } : { otp };
    const answer = await call(sysGenerateOperationTokenAttempt, 'update', body, { token: null });
    const started = parseAttempt(answer.data);
    onStarted(started);
    // Keep the current token for status requests. A server that requires a token for key ceremonies accepts the shares only with
    // the one that started the attempt.
    const held = secretsStore.get()['operation-token'];
    if (held) keepSecret('status-token', held);
    dropSecrets('operation-token', 'attempt-token');
    keepSecret('otp-nonce', started.nonce);
    keepSecret('pgp-fingerprint', started.pgpFingerprint);
    if (pgp) dropSecrets('otp');
  };

  return (
    <Card title="Generate an operation token">
      <div className="stack">
        <p>
          {tokenUses(useCluster()).text} The token is encoded with a one-time password that only this browser
          knows, or encrypted with a PGP key.
        </p>
        <CheckboxField label="PGP Encrypt Operation Token" checked={pgp} onChange={setPgp} />
        {pgp ? (
          <PgpKeyField label="PGP key" value={pgpKey.value} onChange={pgpKey.set} />
        ) : otp === undefined ? (
          <div className="form-actions">
            <Button
              kind="primary"
              why={why}
              onClick={() =>
                keepSecret(
                  'otp',
                  newOtp(attempt.otpLength, (bytes) => crypto.getRandomValues(bytes)),
                )
              }
            >
              Generate OTP
            </Button>
          </div>
        ) : (
          <>
            <SecretValue label="One Time Password" value={otp} copyLabel="Copy OTP" copied="OTP copied!" />
            <p>Save this value for later. You need it to read the operation token.</p>
          </>
        )}
        <ErrorNotice error={failure} title="The attempt was not started" />
        <div className="form-actions">
          <Button
            kind={ready ? 'primary' : 'secondary'}
            busy={busy}
            why={why ?? (ready ? undefined : pgp ? 'Enter a PGP key first.' : 'Generate an OTP first.')}
            onClick={() => void send(start)}
          >
            Generate Operation Token
          </Button>
        </div>
      </div>
    </Card>
  );
}

/** The form in which each key holder enters a share for the running attempt. */
function Running({ attempt, again }: { readonly attempt: Attempt; readonly again: () => void }) {
  const startedHere = useSecret('otp-nonce') === attempt.nonce;
  const otp = useSecret('otp');
  const { screen } = useCluster();
  useEffect(() => keepSecret('seen-nonce', attempt.nonce), [attempt.nonce]);
  const { key, setKey, field, busy, error, submit } = useShare(attempt, again);

  return (
    <Card title="Key holders enter their keys">
      <form className="stack" noValidate onSubmit={(event) => void submit(event)}>
        <p>
          {startedHere
            ? 'You started this attempt. The other key holders enter their keys on this page, here or in their own browsers.'
            : 'Another browser or tab started this attempt. Ask the person who started it for the nonce. Enter your key only if it is the same as below.'}
        </p>
        <Progress
          label="Progress"
          done={attempt.progress}
          total={attempt.required}
          text={`${attempt.progress} / ${attempt.required} keys provided`}
        />
        <FailedRounds failedRounds={attempt.failedRounds} missing={attempt.required - attempt.progress} />
        <Rows
          rows={[
            { term: 'Nonce', value: <code>{attempt.nonce}</code> },
            attempt.pgpFingerprint !== '' && {
              term: 'PGP key',
              value: <code>{attempt.pgpFingerprint}</code>,
            },
          ]}
        />
        {startedHere && otp !== undefined && (
          <p className="with-action">
            Keep this tab open: it holds the one-time password.
            <CopyButton text={otp} label="Copy OTP" copied="OTP copied!" secret kind="quiet" />
          </p>
        )}
        <TokenField
          ref={field}
          label="Key"
          value={key}
          onChange={setKey}
          help={
            screen === 'fenced'
              ? 'An unseal key or recovery key of this cluster.'
              : 'An unseal key or recovery key of the primary. Both clusters have the same keys.'
          }
        />
        <KeyRefusal error={error} />
        <div className="form-actions">
          <Button type="submit" kind="primary" busy={busy} why={key === '' ? 'Enter a key.' : undefined}>
            Generate Token
          </Button>
          <ActionButton
            label="Cancel"
            title="Cancel this attempt?"
            confirm="Cancel the attempt"
            cancel="Keep the attempt"
            danger
            kind="secondary"
            act={async () => {
              const { nonce } = attempt;
              await call(sysGenerateOperationTokenAttempt, 'delete', { nonce }, { token: null });
              dropAttempt();
              again();
            }}
          >
            <p>The keys entered so far are discarded, for all key holders.</p>
          </ActionButton>
        </div>
      </form>
    </Card>
  );
}

/** Warns that the token on this page is from an earlier attempt. It stays until it is cleared, because it may be the only copy. */
function Superseded({ attempt: { started, nonce, last } }: { readonly attempt: Attempt }) {
  const seen = useSecret('seen-nonce');
  const newest = started ? nonce : last?.outcome === 'completed' ? last.nonce : seen;
  if (seen === undefined || newest === seen) return null;
  return (
    <Notice tone="warning" live title="The token below is from an earlier attempt.">
      {started
        ? 'Clear it to enter a key for the attempt that is running now.'
        : 'Another one has been generated since.'}
    </Notice>
  );
}

/**
 * Shows the result. Without `encoded`, this browser started the attempt, but the last key was entered in another one, which
 * received the encoded token.
 */
function Finished({ encoded }: { readonly encoded: string | undefined }) {
  const startedHere = useSecret('otp-nonce') !== undefined;
  const otp = useSecret('otp') ?? '';
  const fingerprint = useSecret('pgp-fingerprint') ?? '';
  return (
    <Card title="The operation token was generated">
      <div className="stack">
        {encoded === undefined && (
          <Notice tone="info">
            The last key was entered in another browser, which shows the encoded token. Paste it here: only
            this browser can read it.
          </Notice>
        )}
        {!startedHere && (
          <Notice tone="info">
            Yours was the last key. Give the encoded token to the person who started the attempt. Only their
            one-time password or PGP key can decode it.
          </Notice>
        )}
        {fingerprint === '' ? (
          <Decode encoded={encoded ?? ''} otp={otp} />
        ) : (
          <Decrypt encoded={encoded ?? ''} fingerprint={fingerprint} />
        )}
        <ClearButton />
      </div>
    </Card>
  );
}

const UNCOPIED: Loss = {
  title: 'Clear the token?',
  text: 'It has not been copied, and it will not be shown again: key holders would have to generate another one.',
};

function ClearButton() {
  const uncopied = holdsOnlyCopy(useStore(secretsStore), useStore(copiedStore));
  return (
    <div className="form-actions">
      <Button onClick={() => (uncopied ? confirmLeaving(UNCOPIED, dropAttempt) : dropAttempt())}>
        Clear Token
      </Button>
    </div>
  );
}
