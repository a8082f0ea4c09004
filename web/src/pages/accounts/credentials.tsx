/** Credentials of a role. The page requests none before a click, because each request creates a user or reveals a password. */
import type { Endpoint } from '@holdfast/api';
import { useState } from 'react';
import { Link } from 'wouter';
import { type ApiResponse, call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows, Warnings } from '../../components/page.tsx';
import { durationText, utcText } from '../../components/time.ts';
import { useSending } from '../../components/use-sending.ts';
import { folderOf } from '../../declared.ts';
import { confirmBeforeLeaving } from '../../leaving/guards.ts';
import { leasesArea } from '../../navigation.ts';
import { leaseRoute, leasesRoute } from '../../route-paths.ts';
import type { Entry } from './engine.ts';

type Source = Entry & { readonly endpoint: Endpoint };

const FIELDS = {
  username: 'Username',
  service_account_name: 'Username',
  password: 'Password',
  client_certificate: 'Certificate',
  private_key: 'Private key',
  rsa_private_key: 'Private key',
};

function useCredentials({ endpoint, mount, name }: Source) {
  const [answer, setAnswer] = useState<ApiResponse>();
  const { busy, failure, send } = useSending();
  return {
    answer,
    why: useDenial(`${mount}${folderOf(endpoint.path)}/${name}`, 'read'),
    read: () => void send(async () => setAnswer(await call(endpoint, 'read', { name }, { mount }))),
    forget: () => setAnswer(undefined),
    progress: busy ? (
      <Loading what="Requesting credentials" />
    ) : (
      <ErrorNotice error={failure} title="There are no credentials" />
    ),
  };
}

/** The card that generates dynamic credentials for a role. */
export function NewUser(entry: Source) {
  const { answer, why, read, forget, progress } = useCredentials(entry);
  return (
    <Card title="Credentials">
      {progress}
      {answer !== undefined && <IssuedCredentials answer={answer} ending="deletes this user" />}
      <div className="form-actions">
        {answer === undefined ? (
          <Button kind="primary" why={why} onClick={read}>
            Generate credentials
          </Button>
        ) : (
          <Button onClick={() => confirmBeforeLeaving(forget)}>Done</Button>
        )}
        <ButtonLink
          to={leasesRoute(`${entry.mount}creds/${entry.name}/`)}
          needs={leasesArea(`${entry.mount}creds/${entry.name}/`)}
        >
          Leases of this role
        </ButtonLink>
      </div>
    </Card>
  );
}

/** Shows newly issued credentials. `ending` says what the engine does when the lease ends. */
export function IssuedCredentials({
  answer,
  ending,
}: {
  readonly answer: ApiResponse;
  readonly ending: string;
}) {
  const { password, private_key, rsa_private_key } = answer.data;
  const envelope: { readonly lease_id: string; readonly lease_duration: number } = JSON.parse(answer.text);
  useShownOnce(
    String(password ?? private_key ?? rsa_private_key),
    password === undefined ? 'the private key' : 'the password',
  );
  return (
    <>
      <Notice tone="warning" title="The credentials are shown only now.">
        <p>
          The engine {ending} after {durationText(envelope.lease_duration)}.{' '}
          <Link href={leaseRoute(envelope.lease_id)}>Open its lease</Link> to renew or revoke it.
        </p>
      </Notice>
      <Values answer={answer} />
    </>
  );
}

/** The card that shows and rotates the password of a static role. */
export function StaticPassword({ rotate, ...source }: Source & { readonly rotate: Endpoint }) {
  const { mount, name } = source;
  const { answer, why, read, progress } = useCredentials(source);
  const [isRotated, setRotated] = useState(false);
  const whyNot = useDenial(`${mount}rotate-role/${name}`, 'update');
  const last = String(answer?.data['last_vault_rotation']);
  return (
    <Card title="Credentials">
      {progress}
      {isRotated && <Notice tone="success" live title="The password is rotated." />}
      {answer !== undefined && (
        <>
          <Values answer={answer} />
          <Rows
            rows={[
              { term: 'Last rotation', value: last.startsWith('0001') ? 'Never' : utcText(last) },
              { term: 'Next rotation', value: `In ${durationText(Number(answer.data['ttl']))}` },
            ]}
          />
        </>
      )}
      <div className="form-actions">
        <Button kind="primary" why={why} onClick={read}>
          Get credentials
        </Button>
        <ActionButton
          label="Rotate now"
          why={whyNot}
          title={`Rotate the password of ${name}?`}
          confirm="Rotate"
          act={async () => {
            await call(rotate, 'update', { name }, { mount });
            setRotated(true);
            if (answer !== undefined) read();
          }}
        >
          <p>The current password stops working immediately. Open sessions are not affected.</p>
        </ActionButton>
      </div>
    </Card>
  );
}

function Values({ answer: { data, warnings } }: { readonly answer: ApiResponse }) {
  return (
    <>
      <Warnings lines={warnings} />
      {Object.entries(FIELDS)
        .filter(([field]) => field in data)
        .map(([field, label]) => (
          <SecretValue
            key={field}
            label={label}
            value={String(data[field])}
            copyLabel={`Copy ${label.toLowerCase()}`}
            startShown={label === 'Username'}
          />
        ))}
    </>
  );
}
