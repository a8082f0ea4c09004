/** Writing a policy; a refusal is shown at the line it speaks of. */
import './policies.css';
import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { type ReactNode, useState } from 'react';
import { call } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { Form } from '../../components/form.tsx';
import { Card } from '../../components/page.tsx';
import { useTyped } from '../../leaving/use-typed.ts';
import { CodeEditor } from './editor.tsx';
import { policyErrorLine } from './error-line.ts';
import { PathCheck } from './path-check.tsx';

type Wrong = { readonly text: string; readonly line: number | undefined };

export function PolicyForm({
  title,
  name,
  initial,
  submit,
  why,
  before,
  onDone,
  cancel,
  children,
}: {
  readonly title: string;
  readonly name: string;
  readonly initial: string;
  readonly submit: string;
  readonly why: string | undefined;
  /** Throws when it must not be sent. */
  readonly before?: () => Promise<void>;
  readonly onDone: () => void;
  readonly cancel: ReactNode;
  readonly children?: ReactNode;
}) {
  const policy = useTyped('policy', initial);
  const [wrong, setWrong] = useState<Wrong | undefined>();
  const save = async (): Promise<void> => {
    setWrong(undefined);
    try {
      await before?.();
      await call(sysPoliciesAclName, 'update', { name, policy: policy.value });
    } catch (error) {
      if (!(error instanceof ServerError) || error.status !== 400) throw error;
      setWrong({ text: error.errors.join('\n'), line: policyErrorLine(policy.value, error.errors) });
      return;
    }
    policy.saved();
    onDone();
  };
  return (
    <div className="policy-bench">
      <Card title={title}>
        <Form submit={submit} why={why} act={save} failed="It was not saved" cancel={cancel}>
          {children}
          <CodeEditor
            label="Policy"
            initial={policy.value}
            onChange={(text) => {
              policy.set(text);
              setWrong(undefined);
            }}
            wrongLine={wrong?.line}
            error={wrong?.text}
            help="HCL or JSON. Capabilities are create, read, update, patch, delete, list, sudo and deny; + matches one path segment, and a trailing * matches the rest."
          />
        </Form>
      </Card>
      <PathCheck policy={policy.value} />
    </div>
  );
}
