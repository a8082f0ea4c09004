/** A user who is logged in generates their own secret. */
import { mfaGenerate } from '@holdfast/api/endpoints/identity-mfa';
import { useState } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { Card, PageHeader } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { Generated } from './generated.tsx';

export default function Setup() {
  const go = useGo();
  const whyNot = useDenial(`identity/${mfaGenerate.path}`, 'update');
  const [answer, setAnswer] = useState<ApiResponse>();
  return (
    <>
      <PageHeader title="Set up MFA">
        Adds an authenticator app to the user that you logged in as. A token without an entity cannot have
        one.
      </PageHeader>
      <Card title="Your authenticator app">
        {answer === undefined ? (
          <EndpointForm
            endpoint={mfaGenerate}
            operation="update"
            required={['method_id']}
            help={{ method_id: 'Your administrator has it.' }}
            submit="Generate secret"
            why={whyNot}
            onDone={setAnswer}
          />
        ) : (
          <Generated answer={answer} onDone={() => go('/')} />
        )}
      </Card>
    </>
  );
}
