/** When users of a method are locked out, and for how long. */
import type { Endpoint } from '@holdfast/api';
import { sysAuthTune } from '@holdfast/api/endpoints/sys-auth';
import { call, type Json } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { type Editing, SummaryCard } from '../../forms/summary-card.tsx';
import { bindCheckbox, bindField, useDraft } from '../../leaving/use-draft.ts';
import { authName, mountType } from '../../mount-types.ts';

/** The lockout fields as a read returns them. A write uses different names. */
const STORED: Endpoint = {
  ...sysAuthTune,
  fields: {
    user_lockout_threshold: { type: 'int', description: '' },
    user_lockout_duration: { type: 'duration', description: '' },
    user_lockout_counter_reset_duration: { type: 'duration', description: '' },
    user_lockout_disable: { type: 'bool', description: '' },
  },
};

const LABELS = {
  user_lockout_threshold: 'Lockout threshold',
  user_lockout_duration: 'Lockout duration',
  user_lockout_counter_reset_duration: 'Counter reset',
  user_lockout_disable: 'Lockout disabled',
};

export function Lockout({
  type,
  path,
  why,
}: {
  readonly type: string;
  /** The auth method's path, without its trailing slash. */
  readonly path: string;
  readonly why: string | undefined;
}) {
  const { answer, again } = useRead(
    sysAuthTune,
    { path },
    { when: mountType(authName(type)).lockout === true },
  );
  if (answer === undefined) return null;
  const intro = (
    <p className="help">
      After repeated failed logins a user is locked out, even with valid credentials. Unset values come from
      the server configuration.
    </p>
  );
  return (
    <SummaryCard
      title="Lockout"
      endpoint={STORED}
      data={answer.data}
      labels={LABELS}
      intro={intro}
      why={why}
      onSaved={again}
    >
      {(editing, settings) => <LockoutForm {...editing} path={path} settings={settings} />}
    </SummaryCard>
  );
}

function LockoutForm({
  path,
  settings,
  onDone,
  ...form
}: Editing & { readonly path: string; readonly settings: Json }) {
  const typed = useDraft('lockout', {
    threshold: shown(settings['user_lockout_threshold'], ''),
    duration: shown(settings['user_lockout_duration'], 's'),
    reset: shown(settings['user_lockout_counter_reset_duration'], 's'),
    disabled: settings['user_lockout_disable'] === true,
  });
  const { threshold, duration, reset, disabled } = typed.value;
  return (
    <Form
      {...form}
      act={async () => {
        const config = {
          lockout_threshold: threshold.trim() || '0',
          lockout_duration: duration.trim() || '0',
          lockout_counter_reset_duration: reset.trim() || '0',
          lockout_disable: disabled,
        };
        const answer = await call(sysAuthTune, 'update', { path, user_lockout_config: config });
        typed.saved();
        onDone(answer);
      }}
    >
      <div className="fields">
        <TextField
          label="Lockout threshold"
          optional
          inputMode="numeric"
          {...bindField(typed, 'threshold')}
          help="Consecutive failed logins before a user is locked out."
        />
        <TextField
          label="Lockout duration"
          optional
          {...bindField(typed, 'duration')}
          placeholder="e.g. 15m"
        />
        <TextField
          label="Counter reset"
          optional
          {...bindField(typed, 'reset')}
          help="Time without a failed login after which the count is reset."
        />
      </div>
      <CheckboxField
        label="Disable lockout"
        help="Password guessing is then not limited."
        {...bindCheckbox(typed, 'disabled')}
      />
    </Form>
  );
}

/** Formats a setting for its input. 0 means unset. */
function shown(value: unknown, unit: string): string {
  return typeof value === 'number' && value > 0 ? `${value}${unit}` : '';
}
