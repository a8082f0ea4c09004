/** The task that connects a database and gets credentials. */
import './tasks.css';
import { callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import { RadioCards, SecretField, SelectField, TextArea, TextField } from '../../components/field.tsx';
import { IssuedCredentials } from '../accounts/credentials.tsx';
import { DATABASE_TYPES, databaseType, TLS_CHOICES } from './database-connection.ts';
import { databaseTask } from './database-plan.ts';
import { ACCESS, durationOptions, policyRule } from './input.ts';
import { PolicyBox } from './policy-box.tsx';
import { type Start, TaskForm, TaskPage, TaskResult } from './task-page.tsx';
import { useTask } from './use-task.ts';

export default function DatabaseTask() {
  return (
    <TaskPage
      to="/tasks/database"
      lead="Each request for credentials creates a database user, which is dropped when its lease expires."
      Body={Steps}
    />
  );
}

function Steps(start: Start) {
  const target = useTarget();
  const task = useTask(databaseTask(start));
  const { field, values, outcome } = task;
  if (outcome !== undefined) {
    const path = `${outcome.values.mount}/creds/${outcome.values.role}`;
    return (
      <TaskResult title="The database is connected" lines={task.lines}>
        <IssuedCredentials answer={outcome.result} ending="drops this user" />
        <Calls title="Get credentials" calls={callText(target, { verb: 'read', path })} />
        <PolicyBox label="The policy that an application needs" policy={policyRule(path, ['read'])} />
      </TaskResult>
    );
  }
  const type = databaseType(values.plugin);
  return (
    <TaskForm
      task={task}
      submit="Connect and get credentials"
      more={
        <>
          <TextField label="Mount path" {...field('mount')} />
          <TextField label="Connection name" {...field('name')} />
          <TextField label="Role name" {...field('role')} />
          <SelectField
            label="Credential lifetime"
            {...field('ttl')}
            options={durationOptions('15m', '1h', '8h', '24h')}
          />
        </>
      }
      preview={
        <TextArea
          label="Creation statements"
          {...field('statements')}
          rows={6}
          help="Run for each new user. They follow the settings until you edit them."
        />
      }
    >
      <div className="task-fields">
        <SelectField label="Database type" {...field('plugin')} options={DATABASE_TYPES} />
        <SelectField label="Access of new users" {...field('access')} options={ACCESS} />
        <TextField
          label="Host"
          {...field('host')}
          placeholder="db.example.com"
          help="As the server reaches it, not your browser."
        />
        <TextField label="Port" {...field('port')} inputMode="numeric" />
        <TextField label="Username" {...field('username')} help={type.privileges} />
        <SecretField label="Password" {...field('password')} />
        {type.database !== undefined && <TextField label="Database name" {...field('database')} />}
      </div>
      <RadioCards label="TLS" value={values.tls} onChange={field('tls').onChange} options={TLS_CHOICES} />
      {values.tls === 'verify' && (
        <TextArea
          label="CA certificate (PEM)"
          {...field('ca')}
          optional
          rows={2}
          help="Needed if the server's operating system does not trust the database's CA."
        />
      )}
    </TaskForm>
  );
}
