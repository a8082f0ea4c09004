/** A certificate or a one-time password of a role. */
import { sshCreds, sshIssue, sshRole, sshSign } from '@holdfast/api/endpoints/ssh';
import { useState } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { downloadText, SecretValue } from '../../components/copy.tsx';
import { RadioCards } from '../../components/field.tsx';
import { Card, Loading, Rows, Warnings } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { RoleHeader } from './headers.tsx';

const more = ['key_bits', 'key_id', 'critical_options', 'extensions'];

const OPERATIONS = [
  {
    type: 'ca',
    value: 'sign',
    label: 'Your own key',
    text: 'The server signs your public key.',
    form: { endpoint: sshSign, submit: 'Sign key', required: ['public_key'], more },
  },
  {
    type: 'ca',
    value: 'issue',
    label: 'A new key',
    text: 'The server generates and signs it, and keeps no copy.',
    form: { endpoint: sshIssue, submit: 'Generate key', more },
  },
  {
    type: 'otp',
    value: 'creds',
    label: 'A one-time password',
    text: 'Valid for one login of one user on one host.',
    form: { endpoint: sshCreds, submit: 'Generate password', required: ['ip'] },
  },
];

export default function CredentialsPage() {
  const { mount, name } = useRouteParams();
  return (
    <>
      <RoleHeader mount={mount} name={name} />
      <Credentials key={mount + name} mount={mount} role={name} />
    </>
  );
}

function Credentials({ mount, role }: { readonly mount: string; readonly role: string }) {
  const { answer: settings, loading } = useRead(sshRole, { role }, { mount });
  const [chosen, setChosen] = useState('');
  const [response, setResponse] = useState<ApiResponse>();
  const acl = useAcl();
  // A token may be allowed to use a role but not to read it, so the role's type may be unknown.
  const fitting = OPERATIONS.filter(({ type }) => type === (settings?.data['key_type'] ?? type));
  const granted = fitting.filter(({ value }) =>
    reaches(acl, { path: `${mount}${value}/${role}`, can: 'update' }),
  );
  const offered = granted.length > 0 ? granted : fitting;
  const operation = offered.find(({ value }) => value === chosen) ?? offered[0];
  if (loading || operation === undefined) return <Loading what="Loading the role" />;
  return (
    <>
      <Card title="New credential">
        {offered.length > 1 && (
          <RadioCards label="Log in with" value={operation.value} onChange={setChosen} options={offered} />
        )}
        <EndpointForm
          key={operation.value}
          {...operation.form}
          operation="update"
          values={{ role }}
          options={{ mount }}
          initial={{
            key_type: 'ed25519',
            cert_type: settings?.data['allow_user_certificates'] === false ? 'host' : 'user',
          }}
          labels={{ ip: 'IP address', cert_type: 'Certificate type' }}
          before={async () => setResponse(undefined)}
          onDone={setResponse}
        />
      </Card>
      <div aria-live="polite">
        {response !== undefined && <IssuedCredentials answer={response} file={`id_${role}`} />}
      </div>
    </>
  );
}

function IssuedCredentials({
  answer: { data, warnings },
  file,
}: {
  readonly answer: ApiResponse;
  readonly file: string;
}) {
  const text = (name: string): string => String(data[name] ?? '');
  if (text('key') !== '') {
    return (
      <Card title="One-time password">
        <SecretValue label="Password" value={text('key')} />
        <Rows
          rows={[
            { term: 'Login', value: `${text('username')}@${text('ip')}` },
            { term: 'Port', value: text('port') },
          ]}
        />
      </Card>
    );
  }
  const privateKey = text('private_key');
  return (
    <Card title="Signed">
      <Warnings lines={warnings} />
      {privateKey !== '' && <SecretValue label="Private key" value={privateKey} />}
      <SecretValue label="Certificate" value={text('signed_key')} startShown />
      <Rows rows={[{ term: 'Serial number', value: text('serial_number') }]} />
      <p>
        ssh finds a certificate next to its private key, under the same name with <code>-cert.pub</code> at
        the end.
      </p>
      <div className="form-actions">
        {privateKey !== '' && (
          <Button onClick={() => downloadText(file, privateKey)}>Download private key</Button>
        )}
        <Button onClick={() => downloadText(`${file}-cert.pub`, text('signed_key'))}>
          Download certificate
        </Button>
      </div>
    </Card>
  );
}
