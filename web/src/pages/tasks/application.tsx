/** The task that gives an application a login, with a policy for its secrets. */
import './tasks.css';
import { useState } from 'react';
import { callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { SelectField, TextField } from '../../components/field.tsx';
import { readCalls } from '../secrets/calls.ts';
import { mountTypeLabel } from '../secrets/mounts.ts';
import { type ApplicationValues, applicationTask, folderOf, type Login } from './application-plan.ts';
import { type Folder, folderPolicy } from './application-policy.ts';
import { ACCESS, durationLabel, durationOptions, freePath } from './input.ts';
import { PolicyBox } from './policy-box.tsx';
import { type Start, TaskForm, TaskPage, TaskResult } from './task-page.tsx';
import { useTask } from './use-task.ts';

export default function ApplicationTask() {
  return (
    <TaskPage
      to="/tasks/application"
      lead="The application logs in with a role ID and a secret ID, and can reach only its own folder of secrets."
      Body={Steps}
    />
  );
}

function Steps(start: Start) {
  const task = useTask(applicationTask(start));
  const { field, values, outcome } = task;
  const { mounts } = start;
  // Remember the choice of a new mount, because its path may briefly equal that of an existing one while it is typed.
  const [wantsNew, setWantsNew] = useState(false);
  if (outcome !== undefined) {
    return (
      <TaskResult title={`${outcome.values.name} can log in`} lines={task.lines}>
        <Credentials
          login={outcome.result}
          values={outcome.values}
          place={folderOf(mounts, outcome.values)}
        />
      </TaskResult>
    );
  }
  const existing = mounts.secret
    .filter(({ type }) => type === 'kv')
    .map((mount) => ({ value: mount.path.slice(0, -1), label: `${mount.path} (${mountTypeLabel(mount)})` }));
  const isNew = wantsNew || !existing.some(({ value }) => value === values.mount);
  const mount = field('mount');
  return (
    <TaskForm
      task={task}
      submit="Create login"
      more={
        <>
          <TextField
            label="First secret"
            {...field('secret')}
            help="Created in the folder, unless it exists."
          />
          <TextField label="AppRole path" {...field('auth')} />
          <SelectField
            label="Token lifetime"
            {...field('ttl')}
            options={durationOptions('15m', '1h', '8h', '24h')}
          />
          <SelectField
            label="Secret ID lifetime"
            {...field('secretIdTtl')}
            options={durationOptions('0', '24h', '168h', '720h')}
          />
        </>
      }
      preview={
        <PolicyBox
          label={`Policy ${values.name}`}
          policy={folderPolicy(folderOf(mounts, values), values.access === 'readwrite')}
        />
      }
    >
      <div className="task-fields">
        <TextField label="Application name" {...field('name')} help="Also the name of its policy and role." />
        <SelectField label="Access" {...field('access')} options={ACCESS} />
        {existing.length > 0 && (
          <SelectField
            label="KV mount"
            value={isNew ? '' : values.mount}
            error={isNew ? undefined : mount.error}
            onChange={(path) => {
              setWantsNew(path === '');
              mount.onChange(path || freePath(mounts.secret, 'secret'));
            }}
            options={[...existing, { value: '', label: 'A new mount' }]}
          />
        )}
        {isNew && <TextField label="Mount path" {...mount} help="A new KV engine, version 2." />}
        <TextField label="Folder" {...field('folder')} help="The policy covers everything below it." />
      </div>
    </TaskForm>
  );
}

function Credentials({
  login,
  values: { auth, secret, secretIdTtl },
  place,
}: {
  readonly login: Login;
  readonly values: ApplicationValues;
  readonly place: Folder;
}) {
  const target = useTarget();
  useShownOnce(login.secret_id, 'the secret ID');
  const logIn = (body: Login) =>
    callText(target, { verb: 'write', path: `auth/${auth}/login`, body, needsNoToken: true });
  return (
    <>
      <p>
        The test login succeeded. The secret ID is shown only now, and{' '}
        {secretIdTtl === '0' ? 'does not expire' : `expires after ${durationLabel(secretIdTtl)}`}.
      </p>
      <SecretValue label="Role ID" value={login.role_id} copyLabel="Copy role ID" startShown />
      <SecretValue label="Secret ID" value={login.secret_id} copyLabel="Copy secret ID" />
      <Calls title="Log in" calls={logIn(login)} shown={logIn({ ...login, secret_id: '••••••••' })} />
      <p>
        The response holds a token. Put it in <code>VAULT_TOKEN</code>, then read the secret.
      </p>
      <Calls
        title="Read the secret"
        calls={readCalls(
          {
            ...target,
            mount: { path: `${place.mount}/`, version: place.version },
            path: `${place.folder}/${secret}`,
          },
          0,
        )}
      />
    </>
  );
}
