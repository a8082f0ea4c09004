/** An application's login credentials: its role ID, and secret IDs, each shown once. */
import '../../components/daily.css';
import {
  approleRoleId,
  approleSecretId,
  approleSecretIdAccessorDestroy,
  approleSecretIdAccessorLookup,
} from '@holdfast/api/endpoints/approle';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { CopyButton, SecretValue, useShownOnce } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { CheckboxField } from '../../components/field.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { Card, ErrorNotice, Loading, Notice, Rows, Table, Warnings } from '../../components/page.tsx';
import { durationText, numberText, utcText } from '../../components/time.ts';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { confirmBeforeLeaving } from '../../leaving/guards.ts';

/** The TTL of the wrapping token: long enough to deliver it to a machine, and short enough to limit its exposure. */
const WRAPPED_FOR = '5m';

const FIELDS = ['ttl', 'num_uses', 'metadata', 'cidr_list', 'token_bound_cidrs'];

type Role = {
  /** Below auth/, with its slash. */
  readonly mount: string;
  readonly role: string;
};

export function SecretIds({ mount, role }: Role) {
  const options = { mount: `auth/${mount}` };
  const id = useRead(approleRoleId, { role_name: role }, options);
  const list = useNames(approleSecretId, { role_name: role }, options);
  const [step, setStep] = useState<'list' | 'form' | ApiResponse>('list');
  const request = `auth/${mount}role/${role}/secret-id`;
  const whyNot = useDenialReason([request, `${request}-accessor/destroy`]);
  const roleId = String(id.answer?.data['role_id'] ?? '');
  return (
    <Card
      title="Application credentials"
      actions={
        step === 'list' && (
          <Button kind="primary" why={whyNot(request, 'update')} onClick={() => setStep('form')}>
            New secret ID
          </Button>
        )
      }
    >
      {isDenied(id.error) ? (
        <p className="muted">Your policies do not include the role ID.</p>
      ) : (
        <ErrorNotice error={id.error} title="The role ID cannot be read" />
      )}
      {roleId !== '' && (
        <Rows
          rows={[
            {
              term: 'Role ID',
              value: (
                <span className="with-copy">
                  <code>{roleId}</code>
                  <CopyButton text={roleId} label="Copy role ID" copied="Role ID copied!" />
                </span>
              ),
              help: 'Identifies the role. It is not a secret by itself.',
            },
          ]}
        />
      )}
      {step === 'form' && (
        <NewSecretId
          mount={mount}
          role={role}
          onDone={(answer) => {
            setStep(answer);
            list.again();
          }}
          onCancel={() => setStep('list')}
        />
      )}
      {typeof step === 'object' && <CreatedSecretId answer={step} onDone={() => setStep('list')} />}
      {!isDenied(list.error) && <ErrorNotice error={list.error} title="The secret IDs cannot be listed" />}
      {list.loading && <Loading what="Loading the secret IDs" />}
      {!list.loading && list.error === undefined && list.names.length === 0 && (
        <p className="muted">There are no valid secret IDs.</p>
      )}
      {list.names.length > 0 && (
        <Filtered label="secret IDs" items={list.names} text={(accessor) => accessor}>
          {(shown) => (
            <Table label="Secret IDs" columns={['Accessor', 'Expires', 'Uses left', 'Action']}>
              {shown.map((accessor) => (
                <SecretId
                  key={accessor}
                  mount={mount}
                  role={role}
                  accessor={accessor}
                  why={whyNot(`${request}-accessor/destroy`, 'update')}
                  onEnded={list.again}
                />
              ))}
            </Table>
          )}
        </Filtered>
      )}
    </Card>
  );
}

function NewSecretId({
  mount,
  role,
  onDone,
  onCancel,
}: Role & { readonly onDone: (answer: ApiResponse) => void; readonly onCancel: () => void }) {
  const [isWrapped, setWrapped] = useState(false);
  return (
    <EndpointForm
      endpoint={approleSecretId}
      operation="update"
      fields={FIELDS}
      more={FIELDS.slice(2)}
      labels={{
        num_uses: 'Logins',
        cidr_list: 'Bound CIDRs for logins',
        token_bound_cidrs: 'Bound CIDRs for tokens',
      }}
      values={{ role_name: role }}
      options={{ mount: `auth/${mount}`, ...(isWrapped && { wrapTtl: WRAPPED_FOR }) }}
      submit="Generate secret ID"
      onDone={onDone}
      cancel={<Button onClick={() => confirmBeforeLeaving(onCancel)}>Cancel</Button>}
      after={
        <CheckboxField
          label="Use response wrapping"
          help="Returns a wrapping token instead of the secret ID. The application can unwrap it once, within 5 minutes; a second attempt fails, which reveals interception."
          checked={isWrapped}
          onChange={setWrapped}
        />
      }
    />
  );
}

function CreatedSecretId({ answer, onDone }: { readonly answer: ApiResponse; readonly onDone: () => void }) {
  const wrapping = answer.wrapInfo?.['token'];
  const isWrapped = typeof wrapping === 'string';
  const secret = isWrapped ? wrapping : String(answer.data['secret_id'] ?? '');
  const name = isWrapped ? 'the wrapping token' : 'the secret ID';
  useShownOnce(secret, name);
  return (
    <Notice tone="warning" title="The secret ID is shown only now.">
      <Warnings lines={answer.warnings} />
      <SecretValue
        label={isWrapped ? 'Wrapping token' : 'Secret ID'}
        value={secret}
        copyLabel={isWrapped ? 'Copy wrapping token' : 'Copy secret ID'}
      />
      <Button onClick={() => confirmBeforeLeaving(onDone)}>Done</Button>
    </Notice>
  );
}

function SecretId({
  mount,
  role,
  accessor,
  why,
  onEnded,
}: Role & { readonly accessor: string; readonly why: string | undefined; readonly onEnded: () => void }) {
  const options = { mount: `auth/${mount}` };
  const values = { role_name: role, secret_id_accessor: accessor };
  const { answer } = useRead(approleSecretIdAccessorLookup, values, {
    ...options,
    operation: 'update',
  });
  const { secret_id_ttl: ttl, secret_id_num_uses: uses, expiration_time: end } = answer?.data ?? {};
  return (
    <tr>
      <td>
        <code>{accessor}</code>
      </td>
      <td>{answer === undefined ? '–' : ttl === 0 ? 'Never' : utcText(String(end))}</td>
      <td>{typeof uses !== 'number' ? '–' : uses === 0 ? 'Unlimited' : numberText(uses)}</td>
      <td>
        <ActionButton
          label="Destroy"
          why={why}
          danger
          title="Destroy this secret ID?"
          confirm="Destroy"
          act={() => call(approleSecretIdAccessorDestroy, 'update', values, options).then(onEnded)}
        >
          <p>
            The application can no longer log in with it. Existing tokens stay valid.
            {typeof ttl === 'number' && ttl > 0 && ` Its TTL was ${durationText(ttl)}.`}
          </p>
        </ActionButton>
      </td>
    </tr>
  );
}
