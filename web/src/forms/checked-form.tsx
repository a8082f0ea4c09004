/** A form over a declared endpoint that has fields of the page's own, or asks the server something before it is sent. */
import type { ReactNode } from 'react';
import type { ApiResponse } from '../api/call.ts';
import { Form } from '../components/form.tsx';
import { type FieldLayout, FormFields } from './form-fields.tsx';
import type { EndpointFormState } from './use-endpoint-form.ts';

export type CheckedFormProps = FieldLayout & {
  /** The label of the submit button. */
  readonly submit: string;
  readonly danger?: boolean;
  /** Why it cannot be sent, besides what is typed. */
  readonly why?: string | undefined;
  /** Throws when it must not be sent. */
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
