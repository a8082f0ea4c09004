/** A form with one token field. */
import { useState } from 'react';
import { TokenField } from './field.tsx';
import { Form, type FormProps } from './form.tsx';

export function PastedToken({
  label,
  help,
  missing = 'Paste the token.',
  take,
  ...form
}: Partial<Pick<FormProps, 'submit' | 'secondary'>> & {
  readonly label: string;
  readonly help: string;
  /** Why an empty field cannot be sent. */
  readonly missing?: string;
  /** Receives the submitted token. */
  readonly take: (token: string) => void | Promise<void>;
}) {
  const [token, setToken] = useState('');
  return (
    <Form
      submit="Use this token"
      {...form}
      why={token === '' ? missing : undefined}
      act={async () => take(token)}
    >
      <TokenField label={label} help={help} value={token} onChange={setToken} />
    </Form>
  );
}
