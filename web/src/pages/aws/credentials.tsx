/** Credentials of a role. The page asks for none before a click: each request creates or reveals a key. */
import { awsCreds, awsRole, awsStaticCreds, awsSts } from '@holdfast/api/endpoints/aws';
import { useState } from 'react';
import { Link } from 'wouter';
import { type ApiResponse, call } from '../../api/call.ts';
import { capabilitiesOn } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenial, useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Notice, Rows, Warnings } from '../../components/page.tsx';
import { durationText, utcText } from '../../components/time.ts';
import { folderOf } from '../../declared.ts';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { confirmBeforeLeaving } from '../../leaving/guards.ts';
import { leasesArea } from '../../navigation.ts';
import { leaseRoute, leasesRoute } from '../../route-paths.ts';
import type { Entry } from '../accounts/engine.ts';

const VALUES = {
  access_key: 'Access key ID',
  secret_key: 'Secret access key',
  session_token: 'Session token',
};

/** The card that generates credentials for a role. `saves` counts the changes to the role, and resets the form. */
export function NewCredentials({ saves, ...entry }: Entry & { readonly saves: number }) {
  const [response, setResponse] = useState<ApiResponse>();
  return (
    <Card title="Credentials">
      {response === undefined ? (
        <Request key={saves} {...entry} onDone={setResponse} />
      ) : (
        <IssuedCredentials answer={response} forget={() => setResponse(undefined)} />
      )}
    </Card>
  );
}

function Request({ mount, name, onDone }: Entry & { readonly onDone: (answer: ApiResponse) => void }) {
  const { answer, loading } = useRead(awsRole, { name }, { mount });
  const acl = useAcl();
  const grants = (folder: string) => capabilitiesOn(acl, `${mount}${folder}/${name}`).length > 0;
  // The `sts/` and `creds/` paths are equivalent, and a policy may grant only one of them.
  const endpoint = grants('sts') && !grants('creds') ? awsSts : awsCreds;
  const path = `${mount}${folderOf(endpoint.path)}/${name}`;
  const whyNot = useDenialReason([path]);
  if (loading) return null;
  // A token may be allowed to use a role but not to read it. The form then shows every field.
  const role = answer?.data;
  const type = String(role?.['credential_type'] ?? 'assumed_role');
  const arns = role?.['role_arns'];
  const fields = [
    ...(type === 'assumed_role' && !(Array.isArray(arns) && arns.length === 1) ? ['role_arn'] : []),
    ...(type.startsWith('iam_user') ? [] : ['ttl']),
    ...(role?.['mfa_serial_number'] === '' ? [] : ['mfa_code']),
  ];
  // A policy may grant update or read. Update is preferred, because a read would put the MFA code into the URL.
  const operation = whyNot(path, 'update') === undefined ? 'update' : 'read';
  return (
    <EndpointForm
      {...{ endpoint, operation, fields, onDone }}
      values={{ name }}
      options={{ mount }}
      submit="Generate credentials"
      why={whyNot(path, operation)}
      cancel={
        <ButtonLink to={leasesRoute(`${path}/`)} needs={leasesArea(`${path}/`)}>
          Leases of this role
        </ButtonLink>
      }
    />
  );
}

function IssuedCredentials({
  answer,
  forget,
}: {
  readonly answer: ApiResponse;
  readonly forget: () => void;
}) {
  const envelope: { readonly lease_id: string; readonly lease_duration: number } = JSON.parse(answer.text);
  useShownOnce(String(answer.data['secret_key']), 'the secret access key');
  return (
    <>
      <Notice tone="warning" title="The credentials are shown only now.">
        {answer.data['session_token'] ? (
          <p>They expire after {durationText(envelope.lease_duration)}, and cannot be renewed or revoked.</p>
        ) : (
          <p>
            AWS accepts a new key after a few seconds. The engine deletes the IAM user after{' '}
            {durationText(envelope.lease_duration)}.{' '}
            <Link href={leaseRoute(envelope.lease_id)}>Open its lease</Link> to renew or revoke it.
          </p>
        )}
      </Notice>
      <Values answer={answer} />
      <div className="form-actions">
        <Button onClick={() => confirmBeforeLeaving(forget)}>Done</Button>
      </div>
    </>
  );
}

/** The card that shows the current access key of a static role. */
export function StaticKey({ mount, name }: Entry) {
  const [answer, setAnswer] = useState<ApiResponse>();
  return (
    <Card title="Credentials">
      <Form
        submit="Get credentials"
        why={useDenial(`${mount}static-creds/${name}`, 'read')}
        act={async () => setAnswer(await call(awsStaticCreds, 'read', { name }, { mount }))}
      >
        {answer !== undefined && (
          <>
            <Values answer={answer} />
            <Rows rows={[{ term: 'Next rotation', value: utcText(String(answer.data['expiration'])) }]} />
          </>
        )}
      </Form>
    </Card>
  );
}

function Values({ answer: { data, warnings } }: { readonly answer: ApiResponse }) {
  const shown = Object.entries(VALUES).filter(([field]) => data[field]);
  return (
    <>
      <Warnings lines={warnings} />
      {shown.map(([field, label]) => (
        <SecretValue
          key={field}
          label={label}
          value={String(data[field])}
          copyLabel={`Copy ${label.replace(/^./, (first) => first.toLowerCase())}`}
          startShown={field === 'access_key'}
        />
      ))}
    </>
  );
}
