/**
 * The state of the form in which a key holder submits one share to an attempt, the key ceremony that generates a DR operation
 * token.
 */

import { sysGenerateOperationTokenUpdate } from '@holdfast/api/endpoints/sys-generate-root';
import { type FormEvent, useRef, useState } from 'react';
import { call } from '../../api/call.ts';
import { useSending } from '../../components/use-sending.ts';
import { dropSecrets, keepSecret, secretsStore } from '../../session/secrets.ts';
import { type Attempt, parseAttempt } from './attempt.ts';

/**
 * Returns the form's state and its submit handler. With `deliver`, the server keeps the encoded token for the browser that
 * started the attempt; otherwise the browser that enters the last share stores it. Set `deliver` only where the key holder knows
 * who started the attempt.
 */
export function useShare(attempt: Attempt, again: () => void, deliver?: true) {
  const [key, setKey] = useState('');
  const field = useRef<HTMLInputElement>(null);
  const { busy, failure: error, send } = useSending();
  const [taken, setTaken] = useState(false);

  const submit = async (event: FormEvent): Promise<void> => {
    event.preventDefault();
    if (busy || key === '') return;
    setTaken(false);
    // A key holder who keeps typing while the request is in flight loses nothing.
    const clear = (): void => setKey((now) => (now === key ? '' : now));
    await send(async () => {
      const answer = await call(
        sysGenerateOperationTokenUpdate,
        'update',
        { key, nonce: attempt.nonce, deliver, reject_wrong_key: true },
        { token: null },
      );
      clear();
      setTaken(true);
      const now = parseAttempt(answer.data);
      if (now.complete && deliver === undefined) {
        // The secrets of an earlier attempt would decode this token incorrectly.
        if (secretsStore.get()['otp-nonce'] !== attempt.nonce)
          dropSecrets('otp', 'otp-nonce', 'attempt-token');
        keepSecret('pgp-fingerprint', now.pgpFingerprint);
        keepSecret('encoded-token', now.encodedToken);
      }
    });
    again();
    // Return the focus to the field for the next key holder, who may use only the keyboard.
    field.current?.focus();
  };
  return { key, setKey, field, busy, error, taken, submit };
}
