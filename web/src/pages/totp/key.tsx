/** One key of a TOTP engine: its present code, the validation of one, and its deletion. */
import { totpCode, totpKey } from '@holdfast/api/endpoints/totp';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { SecretValue } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Card, ErrorNotice, Notice, PageHeader, Rows } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { totpRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';

type Named = { readonly mount: string; readonly name: string };

const USUAL_PERIOD_S = 30;
/** The page knows the server's clock only to within this many seconds, so it reads the code again that long after a period starts. */
const CLOCK_TOLERANCE_S = 4;

export default function KeyPage() {
  const { mount, name } = useRouteParams();
  return <Key key={mount + name} mount={mount} name={name} />;
}

function Key({ mount, name }: Named) {
  const { answer, error } = useRead(totpKey, { name }, { mount });
  const whyNot = useDenialReason([`${mount}keys/${name}`, `${mount}code/${name}`]);
  const mayValidate = reaches(useAcl(), { path: `${mount}code/${name}`, can: 'update' });
  // Each read of a code is written to the audit log, so the page reads one only on request.
  const [isShown, setShown] = useState(false);
  return (
    <>
      <PageHeader title={name} crumbs={mountCrumbs(mount, totpRoute(mount))} />
      <Card
        title="Current code"
        actions={
          <Button why={whyNot(`${mount}code/${name}`, 'read')} onClick={() => setShown(!isShown)}>
            {isShown ? 'Stop' : 'Get code'}
          </Button>
        }
      >
        {isShown ? (
          <Countdown mount={mount} name={name} period={Number(answer?.data['period'] ?? USUAL_PERIOD_S)} />
        ) : (
          <p className="muted">The server generates the same code as an app with this key.</p>
        )}
      </Card>
      {mayValidate && <Validation mount={mount} name={name} why={whyNot(`${mount}code/${name}`, 'update')} />}
      {!isDenied(error) && (
        <Card title="Key">
          <ErrorNotice error={error} title="The settings cannot be shown" />
          {answer && (
            <Rows
              rows={Object.entries(answer.data).map(([field, value]) => ({
                term: fieldLabel(field),
                value: `${value}${field === 'period' ? ' s' : ''}`,
              }))}
            />
          )}
          <div className="actions-list">
            <DeleteAction
              what="key"
              name={name}
              text="The server no longer generates or validates its codes."
              why={whyNot(`${mount}keys/${name}`, 'delete')}
              act={() => call(totpKey, 'delete', { name }, { mount })}
              leavesTo={totpRoute(mount)}
            >
              An account that asks for these codes needs another second factor first.
            </DeleteAction>
          </div>
        </Card>
      )}
    </>
  );
}

function Countdown({ mount, name, period }: Named & { readonly period: number }) {
  const elapsed = Math.floor(useNow() / 1000) % period;
  const isChanging = elapsed < CLOCK_TOLERANCE_S;
  const { answer, error } = useRead(
    totpCode,
    { name },
    { mount, everyMs: 1000 * (isChanging ? Math.min(period, CLOCK_TOLERANCE_S) : period) },
  );
  if (answer === undefined || error !== undefined)
    return <ErrorNotice error={error} title="The code cannot be read" />;
  return (
    <>
      <SecretValue label="Current code" value={String(answer.data['code'])} startShown />
      <p className="muted">The next one comes in {period - elapsed} s.</p>
    </>
  );
}

function Validation({ mount, name, why }: Named & { readonly why: string | undefined }) {
  const [isValid, setValid] = useState<boolean>();
  return (
    <Card title="Validate a code">
      <EndpointForm
        endpoint={totpCode}
        operation="update"
        values={{ name }}
        options={{ mount }}
        required={['code']}
        submit="Validate"
        why={why}
        before={async () => setValid(undefined)}
        onDone={({ data }) => setValid(data['valid'] === true)}
      />
      {isValid !== undefined && (
        <Notice
          tone={isValid ? 'success' : 'warning'}
          live
          title={
            isValid ? 'The code is valid and cannot be used again.' : 'The code is invalid or has expired.'
          }
        />
      )}
    </Card>
  );
}
