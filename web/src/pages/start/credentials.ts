/** Converts typed login credentials to the form that the method's declaration expects. Pure. */
import type { Endpoint } from '@holdfast/api';
import { fieldLabel } from '../../forms/labels.ts';

export type Credentials = Readonly<Record<string, string>>;

/** The optional login fields, by type of auth method. */
const OPTIONAL: Readonly<Record<string, readonly string[]>> = {
  'aws-auth': ['aws_session_token', 'role', 'server_id', 'sts_region'],
  cert: ['name'],
  jwt: ['role', 'distributed_claim_access_token'],
};

export function isOptional(endpoint: Endpoint, field: string): boolean {
  return OPTIONAL[endpoint.backend]?.includes(field) ?? false;
}

/** Returns the credentials to send: passwords as typed, all other values trimmed. */
export function sentCredentials(endpoint: Endpoint, values: Credentials): Credentials {
  return Object.fromEntries(
    Object.keys(endpoint.fields).map((name) => {
      const value = values[name] ?? '';
      return [name, name === 'password' ? value : value.trim()];
    }),
  );
}

/** Returns a prompt for the required fields that are still empty, or undefined if there are none. */
export function missingCredential(endpoint: Endpoint, values: Credentials): string | undefined {
  const sent = sentCredentials(endpoint, values);
  const missing = Object.keys(sent).filter((name) => !isOptional(endpoint, name) && sent[name] === '');
  return missing.length === 0
    ? undefined
    : `Enter ${missing.map((name) => FIELD_LABELS[name] ?? fieldLabel(name)).join(' and ')}.`;
}

const FIELD_LABELS: Readonly<Record<string, string>> = {
  username: 'username',
  password: 'password',
  role_id: 'role ID',
  secret_id: 'secret ID',
  role: 'the role',
  jwt: 'the token',
  token: 'the token',
};
