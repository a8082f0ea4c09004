/** The form that writes a policy. A server error is shown at the line that it refers to. */
import './policies.css';
import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { Form } from '../../components/form.tsx';
import { Card } from '../../components/page.tsx';
import type { CheckedFormProps } from '../../forms/checked-form.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { CodeEditor } from './editor.tsx';
import { policyErrorLine } from './error-line.ts';
import { PathCheck } from './path-check.tsx';

type PolicyError = { readonly text: string; readonly line: number | undefined };

export function PolicyForm({
  title,
  name,
  initial,
  stored = {},
  before,
  onDone,
  children,
  ...form
}: Pick<CheckedFormProps, 'submit' | 'why' | 'before' | 'cancel' | 'children'> & {
  readonly title: string;
  readonly name: string;
  readonly initial: string;
  /** The policy as it was read. */
  readonly stored?: Readonly<Record<string, unknown>> | undefined;
  readonly onDone: () => void;
}) {
  const policy = useDraft('policy', initial);
  const [wrong, setWrong] = useState<PolicyError | undefined>();
  const save = async (): Promise<void> => {
    setWrong(undefined);
    try {
      await before?.();
      await call(sysPoliciesAclName, 'update', { name, policy: policy.value, ...keptSettings(stored) });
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
        <Form {...form} act={save} failed="It was not saved">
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
      <PathCheck policy={policy.value} semantics={stored['semantics']} />
    </div>
  );
}

/** Returns the stored settings that must be sent again, because a write resets those that it omits. */
function keptSettings(stored: Readonly<Record<string, unknown>>) {
  return {
    ...(typeof stored['expiration'] === 'string' && { expiration: stored['expiration'] }),
    ...(stored['cas_required'] === true && { cas_required: true, cas: Number(stored['version']) }),
    ...(!String(stored['semantics']).startsWith('vault') && {
      ...(stored['allow_slashes_in_identity_templates'] === true && {
        allow_slashes_in_identity_templates: true,
      }),
      ...(stored['allow_wildcards_in_identity_templates'] === true && {
        allow_wildcards_in_identity_templates: true,
      }),
    }),
  };
}
