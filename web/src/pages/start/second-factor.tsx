/**
 * The second phase of a login with MFA. It asks for a passcode for each login enforcement that applies, and lets a user without
 * an authenticator app enroll one.
 */
import { mfaSelfEnroll, sysMfaValidate } from '@holdfast/api/endpoints/identity-mfa';
import type { MfaChoice, MfaRequirement } from '@holdfast/api/mfa';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { Button } from '../../components/button.tsx';
import { SelectField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { ErrorNotice, Notice } from '../../components/page.tsx';
import { TotpSecret } from '../../components/totp-secret.tsx';
import { useSending } from '../../components/use-sending.ts';

export function SecondFactor({
  requirement,
  onToken,
  onCancel,
}: {
  readonly requirement: MfaRequirement;
  readonly onToken: (token: string) => Promise<void>;
  readonly onCancel: () => void;
}) {
  const { mfa_request_id, mfa_constraints: constraints } = requirement;
  const [picked, setPicked] = useState<Readonly<Record<string, string>>>({});
  const [passcodes, setPasscodes] = useState<Readonly<Record<string, string>>>({});
  const chosen = chosenMethods(requirement, picked);
  const methods = [...new Map([...chosen.values()].map((method) => [method.id, method])).values()];
  const validate = async (): Promise<void> => {
    const mfa_payload = Object.fromEntries(methods.map(({ id }) => [id, [passcodes[id]]]));
    const { auth } = await call(
      sysMfaValidate,
      'update',
      { mfa_request_id, mfa_payload },
      { token: null },
    ).catch((error: unknown) => Promise.reject(plainRefusal(error)));
    await onToken(String(auth?.['client_token']));
  };
  return (
    <Form
      submit="Verify"
      failed="The login failed"
      why={methods.every(({ id }) => passcodes[id]?.trim()) ? undefined : 'Enter the passcode.'}
      act={validate}
      cancel={<Button onClick={onCancel}>Cancel</Button>}
    >
      <p role="status">This login requires a second factor.</p>
      {Object.entries(constraints)
        .filter(([, { any }]) => any.length > 1)
        .map(([name, { any }]) => (
          <SelectField
            key={name}
            label={`MFA method for ${name}`}
            value={chosen.get(name)?.id ?? ''}
            onChange={(id) => setPicked((before) => ({ ...before, [name]: id }))}
            options={any.map((method) => ({ value: method.id, label: choiceName(method) }))}
          />
        ))}
      {methods.map((method, at) => (
        <div key={method.id} className="stack">
          {method.self_enrollment_enabled && <Enrollment requestId={mfa_request_id} method={method} />}
          <TextField
            label={methods.length === 1 ? 'Passcode' : `Passcode of ${choiceName(method)}`}
            help="From your authenticator app."
            inputMode="numeric"
            autoComplete="one-time-code"
            autoFocus={at === 0 && !method.self_enrollment_enabled}
            value={passcodes[method.id] ?? ''}
            onChange={(passcode) => setPasscodes((before) => ({ ...before, [method.id]: passcode }))}
          />
        </div>
      ))}
    </Form>
  );
}

function Enrollment({ requestId, method }: { readonly requestId: string; readonly method: MfaChoice }) {
  const [secret, setSecret] = useState<Json>();
  const { busy, failure, send } = useSending();
  if (secret !== undefined) {
    return (
      <>
        <p>Scan this code with your authenticator app, then enter its passcode.</p>
        <TotpSecret data={secret} />
      </>
    );
  }
  const enroll = async (): Promise<void> => {
    const values = { mfa_request_id: requestId, mfa_method_id: method.id };
    setSecret((await call(mfaSelfEnroll, 'update', values, { token: null })).data);
  };
  return (
    <>
      <Notice title="You have not set up an authenticator app yet.">
        <Button busy={busy} onClick={() => void send(enroll)}>
          Show QR code
        </Button>
      </Notice>
      <ErrorNotice error={failure && plainRefusal(failure)} />
    </>
  );
}

// Prompts and error explanations for the MFA phase of a login.

/** Explanations for the server's error messages, which are Vault's and are written for programs. */
const MEANINGS: readonly (readonly [RegExp, string])[] = [
  [/maximum TOTP validation attempts.* in (\d+)s/s, 'Too many wrong passcodes. Try again in $1 seconds.'],
  [/failed to validate TOTP passcode/, 'The passcode is wrong, has expired or was already used.'],
  [
    /MFA secret for method ID/,
    'You have no secret for this method. Set it up first, or ask an administrator.',
  ],
  [/^invalid request ID$/, 'This login has expired. Cancel, and log in again.'],
  [/^permission denied$/, 'Your entity was disabled or changed. Cancel, and log in again.'],
];

function choiceName({ id, name }: MfaChoice): string {
  return name ?? `TOTP ${id.slice(0, 8)}`;
}

/** Returns, for each enforcement, the MFA method that the user picked, or else its first. */
function chosenMethods(
  { mfa_constraints: constraints }: MfaRequirement,
  picked: Readonly<Record<string, string>>,
): ReadonlyMap<string, MfaChoice> {
  return new Map(
    Object.entries(constraints).flatMap(([name, { any }]) => {
      const method = any.find(({ id }) => id === picked[name]) ?? any[0];
      return method === undefined ? [] : [[name, method] as const];
    }),
  );
}

/** Adds a plain explanation to a known MFA error. Other errors are returned unchanged. */
function plainRefusal(error: unknown): unknown {
  if (!(error instanceof ServerError)) return error;
  for (const [words, meaning] of MEANINGS) {
    const found = words.exec(error.message);
    if (found !== null) return error.withAdvice(meaning.replace('$1', found[1] ?? ''));
  }
  return error;
}
