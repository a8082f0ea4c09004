/** Renders the input control that matches the declared type of an endpoint's field. */
import type { Field } from '@holdfast/api';
import {
  CheckboxField,
  type Option,
  SecretField,
  SelectField,
  TextArea,
  TextField,
} from '../components/field.tsx';
import { labelOf } from './labels.ts';
import { NamePicker } from './name-picker.tsx';
import type { Reference } from './references.ts';

export type FieldInputProps = {
  readonly name: string;
  readonly field: Field;
  readonly value: string | boolean;
  readonly onChange: (value: string | boolean) => void;
  readonly error?: string | undefined;
  readonly label?: string | undefined;
  readonly help?: string | undefined;
  readonly required?: boolean;
  /** Set if the field names other items that can be listed, such as policies. The input then suggests their names. */
  readonly reference?: Reference | undefined;
};

/** Matches the names of fields whose values are long and usually pasted. They get a text area. */
const LONG =
  /(?:^|_)(?:token|cert|certificates?|crl|csr|pem|tls_ca|(?<!password_)policy|policy_document|rules|ldif|public_key|pgp_key)$/;

export function FieldInput(props: FieldInputProps) {
  const { name, field, value, onChange, error, reference } = props;
  const label = props.label ?? labelOf(name, field);
  const help = props.help ?? field.description;
  const isChosen = field.choices !== undefined && field.default !== undefined && field.default !== '';
  const optional = field.required !== true && props.required !== true && !isChosen;
  if (field.type === 'bool') {
    return <CheckboxField label={label} help={help} checked={value === true} onChange={onChange} />;
  }
  const given = { label, help, error, optional, name, value: String(value), onChange };
  if (reference !== undefined && field.type === 'list') {
    // The form keeps a list as lines.
    const text = given.value.replaceAll('\n', ', ');
    const type = (names: string) => onChange(names.replaceAll(', ', '\n'));
    return <NamePicker {...given} reference={reference} many value={text} onChange={type} />;
  }
  if (reference !== undefined && field.choices === undefined)
    return <NamePicker {...given} reference={reference} many={field.compared === 'policies'} />;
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
      return <TextField {...given} placeholder="e.g. 90s, 30m or 8h" />;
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

/** Whether the help text only lists the choices, which the dropdown already shows. */
function isOnlyChoices(help: string): boolean {
  return help.replace(/"[^"]*"|\b(?:or|to)\b|[\s,.]/g, '') === '';
}

/** Returns the options of a dropdown. The current value is included even if it is not a declared choice. */
function optionsOf(choices: readonly string[], now: string, isChosen: boolean): readonly Option[] {
  const values = [...new Set([...(isChosen ? [] : ['']), ...choices, now])];
  return values.map((value) => ({ value, label: value === '' ? 'Server default' : value }));
}
