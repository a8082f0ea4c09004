/** The input that fits a declared field. */
import type { Field } from '@holdfast/api';
import {
  CheckboxField,
  type Option,
  SecretField,
  SelectField,
  TextArea,
  TextField,
} from '../components/field.tsx';
import { fieldLabel } from './labels.ts';

export type FieldInputProps = {
  readonly name: string;
  readonly field: Field;
  readonly value: string | boolean;
  readonly onChange: (value: string | boolean) => void;
  readonly error?: string | undefined;
  readonly label?: string | undefined;
  readonly help?: string | undefined;
  readonly required?: boolean;
};

/** Texts that are pasted whole and may be long. */
const LONG =
  /(?:^|_)(?:token|cert|certificates?|crl|csr|pem|tls_ca|(?<!password_)policy|policy_document|rules|ldif|public_key|pgp_key)$/;

export function FieldInput(props: FieldInputProps) {
  const { name, field, value, onChange, error } = props;
  const label = props.label ?? fieldLabel(field.compared === 'policies' ? 'policies' : name);
  const help = props.help ?? field.description;
  const isChosen = field.choices !== undefined && field.default !== undefined && field.default !== '';
  const optional = field.required !== true && props.required !== true && !isChosen;
  if (field.type === 'bool') {
    return <CheckboxField label={label} help={help} checked={value === true} onChange={onChange} />;
  }
  const shared = { label, help, error, optional, name, value: String(value), onChange };
  const given = error === undefined ? { ...shared, error: undefined } : shared;
  switch (field.type) {
    case 'map':
    case 'any':
      return <TextArea {...given} rows={4} />;
    case 'list':
      if (field.whole)
        return (
          <div className="whole-row">
            <TextArea {...given} rows={5} />
          </div>
        );
      return (
        <TextArea
          {...given}
          rows={2}
          help={`${help} ${/PEM/.test(help) ? 'Paste them one after another.' : 'One per line.'}`}
        />
      );
    case 'kvpairs':
      return <TextArea {...given} rows={2} help={`${help} One name=value per line.`} />;
    case 'int':
      return <TextField {...given} inputMode="numeric" />;
    case 'duration':
      return <TextField {...given} help={`${help} For example 90s, 30m or 8h.`} />;
    case 'string': {
      if (field.choices !== undefined) {
        const options = optionsOf(field.choices, String(value), isChosen);
        const { help: _, ...alone } = given;
        return <SelectField {...(isOnlyChoices(help) ? alone : given)} options={options} />;
      }
      if (field.sensitive === true) return <SecretField {...given} />;
      return LONG.test(name) ? <TextArea {...given} /> : <TextField {...given} />;
    }
  }
}

/** The list below the field says it already. */
function isOnlyChoices(help: string): boolean {
  return help.replace(/"[^"]*"|\b(?:or|to)\b|[\s,.]/g, '') === '';
}

/** What the server has now is offered even when no declaration knows it. */
function optionsOf(choices: readonly string[], now: string, isChosen: boolean): readonly Option[] {
  const values = [...new Set([...(isChosen ? [] : ['']), ...choices, now])];
  return values.map((value) => ({ value, label: value === '' ? 'Server default' : value }));
}
