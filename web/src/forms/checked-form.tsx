/**
 * Renders the form of an API endpoint from a state that the page has created with `useEndpointForm`. The page can add fields of
 * its own, and run a check (`before`) ahead of the request.
 */
import type { ReactNode } from 'react';
import type { ApiResponse } from '../api/call.ts';
import { Form } from '../components/form.tsx';
import { type FieldLayout, FormFields } from './form-fields.tsx';
import type { EndpointFormState } from './use-endpoint-form.ts';

export type CheckedFormProps = FieldLayout & {
  /** The label of the submit button. */
  readonly submit: string;
  readonly danger?: boolean;
  /** A reason to disable the submit button, apart from invalid input. */
  readonly why?: string | undefined;
  /** Runs before the request, and throws to prevent it. */
  readonly before?: () => Promise<void>;
  readonly onDone: (answer: ApiResponse) => void;
  /** Beside the button, for example a link that leads back. */
  readonly cancel?: ReactNode;
  /** Fields above those of the endpoint. */
  readonly children?: ReactNode;
  /** Below them, above the button. */
  readonly after?: ReactNode;
};

export function CheckedForm({
  form,
  submit,
  danger = false,
  why,
  before,
  onDone,
  cancel,
  children,
  after,
  ...words
}: CheckedFormProps & { readonly form: EndpointFormState }) {
  return (
    <Form
      submit={submit}
      danger={danger}
      why={why}
      cancel={cancel}
      act={async () => {
        await before?.();
        onDone(await form.send());
      }}
    >
      {children}
      <FormFields form={form} {...words} />
      {after}
    </Form>
  );
}
