/** The fields of a login form, derived from the declaration of its type. */
import type { Endpoint } from '@holdfast/api';
import { SecretField, TextField, TokenField } from '../../components/field.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { type Credentials, isOptional } from './credentials.ts';

export function LoginFields({
  endpoint,
  values,
  onChange,
}: {
  readonly endpoint: Endpoint;
  readonly values: Credentials;
  readonly onChange: (name: string, value: string) => void;
}) {
  return Object.entries(endpoint.fields).map(([name, field]) => {
    const optional = isOptional(endpoint, name);
    const shared = {
      label: fieldLabel(name),
      value: values[name] ?? '',
      onChange: (value: string) => onChange(name, value),
      optional,
      ...(optional && { help: field.description }),
    };
    if (name === 'password') {
      return <SecretField key={name} {...shared} autoComplete="current-password" />;
    }
    if ('sensitive' in field) return <TokenField key={name} {...shared} />;
    return <TextField key={name} {...shared} autoComplete={name === 'username' ? 'username' : 'off'} />;
  });
}
