/**
 * The form fields for the credential with which the current primary admits this cluster as a DR secondary, in a rejoin or
 * failback. `there` is the primary's display name.
 */
import { readActivationToken } from '../../cluster/activation-token.ts';
import { TextArea, TextField, TokenField } from '../../components/field.tsx';

export type Admission = { readonly token: string; readonly address: string; readonly caCert: string };

export const NO_ADMISSION: Admission = { token: '', address: '', caCert: '' };

/** Returns the request fields. One input takes either an activation token, which is a JWT, or a token of the primary. */
export function admissionFields({ token, address, caCert }: Admission): Readonly<Record<string, string>> {
  if (readActivationToken(token) === undefined) return token === '' ? {} : { primary_token: token };
  return { token, primary_api_addr: address.trim(), ca_cert: caCert };
}

export function AdmissionFields({
  there: primaryName,
  value,
  onChange,
}: {
  readonly there: string;
  readonly value: Admission;
  readonly onChange: (value: Admission) => void;
}) {
  const field = (name: keyof Admission) => ({
    value: value[name],
    onChange: (text: string) => onChange({ ...value, [name]: text }),
  });
  return (
    <>
      <TokenField
        label={`Token of ${primaryName}`}
        {...field('token')}
        help={`Your own token, if it may add secondaries on ${primaryName}. An activation token from there works too.`}
      />
      {readActivationToken(value.token) !== undefined && (
        <>
          <TextField
            label="Primary API address"
            optional
            {...field('address')}
            help="Only if this cluster cannot reach the address in the token."
          />
          <TextArea
            label="CA certificate (PEM)"
            optional
            {...field('caCert')}
            help={`Only if a private CA signed the certificate of ${primaryName}.`}
          />
        </>
      )}
    </>
  );
}
