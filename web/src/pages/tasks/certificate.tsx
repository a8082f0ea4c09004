/** The task that sets up a CA and issues a certificate. */
import './tasks.css';
import { callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import { SelectField, TextField } from '../../components/field.tsx';
import { Issued } from '../pki/issued.tsx';
import { certificateTask } from './certificate-plan.ts';
import { durationOptions, policyRule } from './input.ts';
import { PolicyBox } from './policy-box.tsx';
import { type Start, TaskForm, TaskPage, TaskResult } from './task-page.tsx';
import { useTask } from './use-task.ts';

const KEY_TYPES = [
  { value: 'ec', label: 'ECDSA P-256' },
  { value: 'rsa', label: 'RSA 2048' },
];

export default function CertificateTask() {
  return (
    <TaskPage
      to="/tasks/certificate"
      lead="Creates a private root CA and a role for your domain, then issues the first TLS certificate."
      Body={Steps}
    />
  );
}

function Steps(start: Start) {
  const target = useTarget();
  const task = useTask(certificateTask(start, target));
  const { field, outcome } = task;
  if (outcome !== undefined) {
    const { mount, role, host } = outcome.values;
    const path = `${mount}/issue/${role}`;
    return (
      <TaskResult title={`The certificate for ${host} is issued`} lines={task.lines}>
        <Issued answer={outcome.result} />
        <p className="help">Clients must trust the CA certificate, which is in the chain.</p>
        <Calls
          title="Issue a certificate"
          calls={callText(target, { verb: 'write', path, body: { common_name: host } })}
        />
        <PolicyBox label="The policy that an application needs" policy={policyRule(path, ['update'])} />
      </TaskResult>
    );
  }
  return (
    <TaskForm
      task={task}
      submit="Set up and issue"
      more={
        <>
          <TextField label="CA name" {...field('ca')} />
          <SelectField
            label="CA lifetime"
            {...field('caTtl')}
            options={durationOptions('8760h', '43800h', '87600h')}
          />
          <TextField label="Role name" {...field('role')} />
          <SelectField label="Key type" {...field('keyType')} options={KEY_TYPES} />
          <TextField
            label="Server address"
            {...field('address')}
            help="Where clients fetch the CA certificate and the CRL."
          />
        </>
      }
    >
      <div className="task-fields">
        <TextField label="Domain" {...field('domain')} help="The role issues for it and its subdomains." />
        <TextField label="Host name" {...field('host')} help="The common name of the first certificate." />
        <SelectField
          label="Certificate lifetime"
          {...field('ttl')}
          options={durationOptions('24h', '168h', '720h', '2160h', '8760h')}
        />
        <TextField label="Mount path" {...field('mount')} help="An existing PKI mount keeps its CA." />
      </div>
    </TaskForm>
  );
}
