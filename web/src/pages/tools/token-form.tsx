/** Sends a wrapping token, and shows the response in place of the form. */
import type { Endpoint } from '@holdfast/api';
import { type ReactNode, useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { TokenField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card } from '../../components/page.tsx';
import { currentToken } from '../../session/session.ts';

export function TokenForm({
  title,
  endpoint,
  submit,
  help,
  why,
  children,
}: {
  readonly title: string;
  readonly endpoint: Endpoint;
  readonly submit: string;
  readonly help: string;
  readonly why?: string | undefined;
  /** `reset` drops the response and returns to the empty form. */
  readonly children: (answer: ApiResponse, reset: () => void) => ReactNode;
}) {
  const [token, setToken] = useState('');
  const [answer, setAnswer] = useState<ApiResponse>();
  if (answer !== undefined) return children(answer, () => setAnswer(undefined));
  const send = async (): Promise<void> => {
    // With an explicit token, no refusal ends the session: it may be about the wrapping token.
    setAnswer(await call(endpoint, 'update', { token }, { token: currentToken() ?? null }));
    setToken('');
  };
  return (
    <Card title={title}>
      <Form submit={submit} why={why ?? (token === '' ? 'Enter a wrapping token.' : undefined)} act={send}>
        <TokenField label="Wrapping token" value={token} onChange={setToken} help={help} />
      </Form>
    </Card>
  );
}
