/**
 * Obtains a DR operation token in this browser: key holders generate one, or the user pastes an existing one. An attempt is one
 * such key ceremony, identified by its nonce. It returns the token encoded with a one-time password, which this page generates
 * and applies by itself.
 */

import { sysGenerateOperationTokenAttempt } from '@holdfast/api/endpoints/sys-generate-root';
import { useEffect } from 'react';
import { call } from '../../api/call.ts';
import { decodeToken, newOtp } from '../../api/operation-token.ts';
import { hasStatus } from '../../api/server-error.ts';
import { keyName } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CommandBox, CopyButton } from '../../components/copy.tsx';
import { Form } from '../../components/form.tsx';
import { ErrorNotice, Loading, Notice } from '../../components/page.tsx';
import { PastedToken } from '../../components/pasted-token.tsx';
import { countedText } from '../../components/time.ts';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import {
  copiedStore,
  dropSecrets,
  holdsOnlyCopy,
  isBatchToken,
  keepSecret,
  noteCopied,
  secretsStore,
} from '../../session/secrets.ts';
import { useSecret, useStore } from '../../session/use-store.ts';
import { type Attempt, parseAttempt } from '../secondary/attempt.ts';
import { dropAttempt, usesAttemptToken } from '../secondary/attempt-secrets.ts';
import { KeyForm, useAttempt } from './key-form.tsx';

export function Authorise() {
  const token = useSecret('operation-token');
  useUnloadWarning(holdsOnlyCopy(useStore(secretsStore), useStore(copiedStore)));
  if (token) {
    return (
      <div className="card-head">
        <p role="status">This page holds {isBatchToken(token) ? 'your batch' : 'an operation'} token.</p>
        <span className="with-action">
          <CopyButton kind="quiet" text={token} label="Copy the token" copied="Copied!" secret />
          <Button
            kind="quiet"
            onClick={() => (usesAttemptToken() ? dropAttempt() : dropSecrets('operation-token'))}
          >
            Use another
          </Button>
        </span>
      </div>
    );
  }
  return <NewToken />;
}

function NewToken() {
  const reading = useAttempt();
  const isLocked = useCluster().locked !== undefined;
  if (needsToken(reading.error)) {
    return (
      <>
        <PreparedToken />
        <p className="help">
          This server requires an existing token. To let key holders generate one, add{' '}
          <code>generate-operation-token</code> to <code>enable_unauthenticated_access</code> on its active
          node, and send it SIGHUP.
        </p>
      </>
    );
  }
  // Wait for the response. If key shares turn out to need a token, the form would be remounted and lose what was pasted.
  if (isLocked && reading.loading) return <Loading what="Requesting key shares" />;
  return (
    <>
      <KeyHolders {...reading} />
      <details className="more" open={isLocked}>
        <summary>I already have a token</summary>
        <PreparedToken />
      </details>
    </>
  );
}

/** Whether a key ceremony has refused this browser for want of a token. */
export function needsToken(error: unknown): boolean {
  return hasStatus(error, 403);
}

/** The form for pasting an existing DR operation token or batch token. */
export function PreparedToken() {
  const take = (prepared: string): void => {
    noteCopied(prepared);
    keepSecret('operation-token', prepared);
  };
  return (
    <PastedToken
      label="DR Operation Token"
      help="An operation token of this cluster, or a batch token from the primary, such as the on-call token."
      take={take}
    />
  );
}

function KeyHolders({ attempt, error, again }: ReturnType<typeof useAttempt>) {
  const nonce = useSecret('otp-nonce');
  const otp = useSecret('otp');
  if (attempt === undefined) {
    return error === undefined ? (
      <Loading what="Requesting key shares" />
    ) : (
      <ErrorNotice error={error} title="Key shares cannot be requested" />
    );
  }
  if (otp !== undefined && attempt.last?.outcome === 'completed' && attempt.last.nonce === nonce) {
    return <DecodeToken delivered={attempt.last.encodedToken} otp={otp} />;
  }
  if (otp === undefined || !attempt.started || attempt.nonce !== nonce)
    return (
      <>
        {nonce !== undefined && attempt.last?.nonce === nonce && attempt.last.outcome === 'cancelled' && (
          <Notice tone="warning" live title="Your request for keys was cancelled.">
            Its link no longer works, and the keys entered so far are discarded. Start a new request.
          </Notice>
        )}
        <StartAttemptForm attempt={attempt} again={again} />
      </>
    );
  return (
    <div className="grid">
      <div className="stack tight">
        <CommandBox
          label="Send this link to the key holders"
          command={`${location.origin}/ui/dr/key?nonce=${nonce}`}
          copyLabel="Copy link"
          copied="Link copied!"
          secret={false}
        />
        <p className="help">
          Keep this tab open. It continues automatically after the last key, even after a reload.
        </p>
      </div>
      <KeyForm attempt={attempt} again={again} />
    </div>
  );
}

function StartAttemptForm({ attempt, again }: { readonly attempt: Attempt; readonly again: () => void }) {
  const { started, nonce, progress, required } = attempt;
  const { seal } = useCluster();
  const startAttempt = async (): Promise<void> => {
    if (started) await call(sysGenerateOperationTokenAttempt, 'delete', { nonce }, { token: null });
    const otp = newOtp(attempt.otpLength, (bytes) => crypto.getRandomValues(bytes));
    const { data } = await call(sysGenerateOperationTokenAttempt, 'update', { otp }, { token: null });
    dropAttempt();
    keepSecret('otp', otp);
    keepSecret('otp-nonce', parseAttempt(data).nonce);
    again();
  };
  return (
    <Form
      submit={started ? 'Cancel that request and start a new one' : 'Ask the key holders'}
      danger={started}
      act={startAttempt}
    >
      {started ? (
        <Notice tone="warning" title={`Another request has ${progress} of ${required} keys.`}>
          Another operator may have started it. Only the tab that started it can use those keys.
        </Notice>
      ) : (
        <p>
          This requires {countedText(required, keyName(seal))}. You get a link, and each holder enters a key
          in their own browser.
        </p>
      )}
    </Form>
  );
}

function storeDecodedToken(encoded: string, otp: string): void {
  keepSecret('operation-token', decodeToken(encoded, otp));
  dropSecrets('otp', 'otp-nonce', 'encoded-token', 'attempt-token');
}

function DecodeToken({ delivered, otp }: { readonly delivered: string; readonly otp: string }) {
  const encoded = useSecret('encoded-token') ?? delivered;
  useEffect(() => {
    if (encoded !== '') storeDecodedToken(encoded, otp);
  }, [encoded, otp]);
  if (encoded !== '') return null;
  return (
    <PastedToken
      label="Encoded token"
      help="All keys were entered. The last holder did not use the link, and has this token on their screen."
      take={(pasted) => storeDecodedToken(pasted, otp)}
    />
  );
}
