/** The form for one operation of a transit engine, with its result. */
import { useState } from 'react';
import { type ApiResponse, call, type Json } from '../../api/call.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { SecretValue } from '../../components/copy.tsx';
import { CheckboxField, SelectField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { SecretArea } from '../../components/secret-area.tsx';
import { FieldInput } from '../../forms/field-input.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { type FormInput, formFields, initialInput, validateInput, valuesToSend } from '../../forms/model.ts';
import { type Action, requestOf, variantsOf } from './actions.ts';
import { textIn, toBase64 } from './data.ts';

export function ActionForm({
  mount,
  name,
  isDerived = false,
  action,
}: {
  readonly mount: string;
  /** The key's name; absent for operations that need no key. */
  readonly name?: string;
  /** Whether the key uses derivation, so that every operation needs a context. If that is unknown, the context is optional. */
  readonly isDerived?: boolean | 'unknown';
  readonly action: Action;
}) {
  const variants = variantsOf(useAcl(), action, mount, name);
  const [variant, setVariant] = useState(variants[0] ?? (action.name === 'datakey' ? 'plaintext' : ''));
  const withAlgorithm = variant === '' ? undefined : action.withAlgorithm;
  const more = action.more.filter((field) => !withAlgorithm || !/^(?:hash_)?algorithm$/.test(field));
  const fields = formFields(action.endpoint, [...action.fields, ...more]);
  const [initial] = useState(() => initialInput(fields));
  const [typed, setTyped] = useState<FormInput>(initial);
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>({});
  const [isBase64, setBase64] = useState(false);
  const [answer, setAnswer] = useState<ApiResponse>();
  const whyNot = useDenial(requestOf(action, mount, name, variant), 'update');
  const dataFields = [...action.data, ...(isDerived ? ['context'] : [])];
  const needed = [...action.needed, ...(isDerived === true ? ['context'] : [])];
  const isEmpty = (field: string): boolean => (texts[field] ?? typed[field] ?? '') === '';
  const missing = needed.find(isEmpty);
  const change = (field: string, value: string | boolean): void => {
    setAnswer(undefined);
    if (dataFields.includes(field)) setTexts((before) => ({ ...before, [field]: String(value) }));
    else setTyped((before) => ({ ...before, [field]: value }));
  };
  const input = (field: string) => {
    const found = fields.find((entry) => entry.name === field);
    if (found === undefined) return null;
    const shared = {
      name: field,
      value: typed[field] ?? '',
      required: action.fields.includes(field),
      help: HELP[field],
    };
    return (
      <FieldInput key={field} {...shared} field={found.field} onChange={(value) => change(field, value)} />
    );
  };
  return (
    <Card title={action.label}>
      <p className="help">{action.text}</p>
      <Form
        submit={action.order ?? action.label}
        failed={name === undefined ? 'The operation failed' : 'The key operation failed'}
        why={
          whyNot ??
          (missing === undefined
            ? undefined
            : `Enter the ${missing === 'input' ? 'data' : fieldLabel(missing).toLowerCase()}.`)
        }
        act={async () => {
          const [wrong] = Object.entries(validateInput(fields, typed));
          if (wrong !== undefined) throw new Error(`${fieldLabel(wrong[0])}: ${wrong[1]}`);
          const coded = dataFields.map((field) => {
            const text = texts[field] ?? '';
            return [field, isBase64 ? text.trim() : toBase64(text)] as const;
          });
          const values = {
            ...valuesToSend(fields, typed, initial),
            ...Object.fromEntries(coded),
            ...(name !== undefined && { name }),
            ...(action.name === 'datakey' && { plaintext: variant }),
            ...(withAlgorithm && { urlalgorithm: variant }),
          };
          setAnswer(await call(withAlgorithm ?? action.endpoint, 'update', values, { mount }));
          // What was encrypted is not needed on the screen any more.
          if (action.name === 'encrypt') setTexts(({ plaintext: _, ...others }) => others);
        }}
      >
        {dataFields.map((field) =>
          field === 'plaintext' ? (
            <SecretArea
              key={field}
              label="Plaintext"
              rows={3}
              value={texts[field] ?? ''}
              onChange={(value) => change(field, value)}
            />
          ) : field === 'context' ? (
            <TextField
              key={field}
              label="Context"
              value={texts[field] ?? ''}
              onChange={(value) => change(field, value)}
              help={
                isDerived === true
                  ? 'Key derivation context. The same context is required for every operation.'
                  : 'Leave it empty unless the key uses derivation.'
              }
            />
          ) : (
            <SecretArea
              key={field}
              label="Data"
              rows={4}
              startShown
              value={texts[field] ?? ''}
              onChange={(value) => change(field, value)}
            />
          ),
        )}
        {dataFields.length > 0 && (
          <CheckboxField
            label="The input is already base64"
            help="Use this for binary data. Otherwise the text is sent as UTF-8."
            checked={isBase64}
            onChange={setBase64}
          />
        )}
        {action.name === 'datakey' ? (
          <>
            <SelectField
              label="Length"
              value={String(typed['bits'])}
              onChange={(value) => change('bits', value)}
              options={['128', '256', '512'].map((bits) => ({ value: bits, label: `${bits} bits` }))}
            />
            <CheckboxField
              label="Show the ciphertext only"
              help="Use this when you provision the key but do not need its plaintext."
              checked={variant === 'wrapped'}
              onChange={(isHidden) => setVariant(isHidden ? 'wrapped' : 'plaintext')}
            />
          </>
        ) : (
          action.fields.map(input)
        )}
        {withAlgorithm && (
          <SelectField
            label="Hash algorithm"
            value={variant}
            onChange={(value) => {
              setAnswer(undefined);
              setVariant(value);
            }}
            options={variants.map((value) => ({ value, label: value }))}
          />
        )}
        {more.length > 0 && (
          <details className="more">
            <summary>More options</summary>
            <div className="stack">{more.map(input)}</div>
          </details>
        )}
      </Form>
      {answer !== undefined && <ActionResult data={answer.data} />}
    </Card>
  );
}

/** Help texts that refer to this page's other operations, in place of those of the API reference. */
const HELP: Readonly<Record<string, string>> = {
  ciphertext: 'The result of “Encrypt”: it begins with vault:v.',
  signature: 'The result of “Sign”.',
  hmac: 'Or the result of “HMAC”, instead of a signature.',
};

const LABELS: Readonly<Record<string, string>> = {
  ciphertext: 'Ciphertext',
  signature: 'Signature',
  hmac: 'HMAC',
  sum: 'Hash',
};

/** The response of a transit operation. Secrets are masked, and everything else is shown. */
function ActionResult({ data }: { readonly data: Json }) {
  const { plaintext, valid } = data;
  const text = typeof plaintext === 'string' ? textIn(plaintext) : undefined;
  return (
    <div className="stack" role="status">
      {typeof valid === 'boolean' && (
        <Notice
          tone={valid ? 'success' : 'danger'}
          title={valid ? 'Valid: it matches this data and this key.' : 'Not valid.'}
        >
          {!valid && <p>The data, the signature or an option does not match.</p>}
        </Notice>
      )}
      {typeof plaintext === 'string' && (
        <SecretValue
          label={text === undefined || text === '' ? 'Plaintext (base64)' : 'Plaintext'}
          value={text === undefined || text === '' ? plaintext : text}
        />
      )}
      {typeof data['random_bytes'] === 'string' && (
        <SecretValue label="Random bytes" value={data['random_bytes']} />
      )}
      {Object.entries(LABELS).map(
        ([name, label]) =>
          typeof data[name] === 'string' && (
            <SecretValue key={name} label={label} value={String(data[name])} startShown />
          ),
      )}
    </div>
  );
}
