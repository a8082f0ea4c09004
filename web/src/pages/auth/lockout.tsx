/** When users of a method are locked out, and for how long. */
import { sysAuthTune } from '@holdfast/api/endpoints/sys-auth';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { useSettled } from '../../leaving/use-settled.ts';
import { member, useTyped } from '../../leaving/use-typed.ts';
import { authName, mountType } from '../../mount-types.ts';

export function Lockout({
  type,
  path,
  why,
}: {
  readonly type: string;
  /** Of the method, without its slash. */
  readonly path: string;
  readonly why: string | undefined;
}) {
  const { answer, again } = useRead(
    sysAuthTune,
    { path },
    { when: mountType(authName(type)).lockout === true },
  );
  const settled = useSettled(answer);
  const [saved, setSaved] = useState(false);
  if (settled === undefined) return null;
  return (
    <Card title="Lockout">
      <p className="help">
        After repeated failed logins a user is locked out, even with valid credentials. Empty fields use the
        server configuration.
      </p>
      {saved && <Notice tone="success" live title="Saved" />}
      <LockoutForm
        key={JSON.stringify(settled.data)}
        path={path}
        settings={settled.data}
        why={why}
        onDone={() => {
          setSaved(true);
          again();
        }}
      />
    </Card>
  );
}

function LockoutForm({
  path,
  settings,
  why,
  onDone,
}: {
  readonly path: string;
  readonly settings: Json;
  readonly why: string | undefined;
  readonly onDone: () => void;
}) {
  const typed = useTyped('lockout', {
    threshold: shown(settings['user_lockout_threshold'], ''),
    duration: shown(settings['user_lockout_duration'], 's'),
    reset: shown(settings['user_lockout_counter_reset_duration'], 's'),
    disabled: settings['user_lockout_disable'] === true,
  });
  const { threshold, duration, reset, disabled } = typed.value;
  return (
    <Form
      submit="Save"
      why={why}
      act={async () => {
        const config = {
          lockout_threshold: threshold.trim() || '0',
          lockout_duration: duration.trim() || '0',
          lockout_counter_reset_duration: reset.trim() || '0',
          lockout_disable: disabled,
        };
        await call(sysAuthTune, 'update', { path, user_lockout_config: config });
        typed.saved();
        onDone();
      }}
    >
      <div className="fields">
        <TextField
          label="Lockout threshold"
          optional
          inputMode="numeric"
          {...member(typed, 'threshold')}
          help="Consecutive failed logins before a user is locked out."
        />
        <TextField label="Lockout duration" optional {...member(typed, 'duration')} help="For example 15m." />
        <TextField
          label="Counter reset"
          optional
          {...member(typed, 'reset')}
          help="Time without a failed login after which the count is reset."
        />
      </div>
      <CheckboxField
        label="Disable lockout"
        help="Password guessing is then not limited."
        checked={disabled}
        onChange={member(typed, 'disabled').onChange}
      />
    </Form>
  );
}

/** 0 says that nothing is set. */
function shown(value: unknown, unit: string): string {
  return typeof value === 'number' && value > 0 ? `${value}${unit}` : '';
}
