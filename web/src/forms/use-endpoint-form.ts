/** The state of a form over a declared endpoint: the input, the validation errors, and the server's response. */

import type { Endpoint, OperationName } from '@holdfast/api';
import { useState } from 'react';
import { type ApiResponse, type CallOptions, call } from '../api/call.ts';
import { useDraft } from '../leaving/use-draft.ts';
import {
  cleanInput,
  type FieldErrors,
  type FormField,
  type FormInput,
  formFields,
  initialInput,
  validateInput,
  valuesToSend,
} from './model.ts';
import type { Origin } from './references.ts';
import { serverFieldErrors } from './server-fields.ts';

export type FormSetup = {
  readonly endpoint: Endpoint;
  readonly operation: OperationName;
  /** The fields to show, in order. The default is all that are neither deprecated nor in the path. */
  readonly fields?: readonly string[] | undefined;
  /** The initial values of the fields, such as the stored settings. */
  readonly initial?: Readonly<Record<string, unknown>>;
  /** Sent besides what was typed: path parameters and the like. */
  readonly values?: Readonly<Record<string, unknown>>;
  /** Needed although the declaration does not say so. */
  readonly required?: readonly string[];
  /** Converts the values into the request, where the form has other fields than the API. */
  readonly shape?: (values: Readonly<Record<string, unknown>>) => Readonly<Record<string, unknown>>;
  readonly options?: CallOptions;
  /** Sends the request in place of `call`. */
  readonly sender?: typeof call;
};

export type EndpointFormState = {
  readonly origin: Origin;
  readonly fields: readonly FormField[];
  readonly typed: FormInput;
  readonly errors: FieldErrors;
  /** The number of submit attempts, including those that failed validation. */
  readonly attempts: number;
  type(name: string, value: string | boolean): void;
  /** Sends the form. Throws the validation error or the server's error. */
  send(): Promise<ApiResponse>;
};

export function useEndpointForm(setup: FormSetup): EndpointFormState {
  const fields = formFields(setup.endpoint, setup.fields);
  const [initial, setInitial] = useState(() => initialInput(fields, setup.initial));
  const typed = useDraft(`${setup.endpoint.backend} ${setup.fields?.join() ?? setup.endpoint.path}`, initial);
  const [errors, setErrors] = useState<FieldErrors>({});
  const [attempts, setAttempts] = useState(0);
  return {
    origin: { endpoint: setup.endpoint, mount: setup.options?.mount },
    fields,
    typed: typed.value,
    errors,
    attempts,
    type(name, value) {
      const cleaned = typeof value === 'string' ? cleanInput(name, value) : value;
      typed.set((before) => ({ ...before, [name]: cleaned }));
      setErrors(({ [name]: _, ...others }) => others);
    },
    async send() {
      const wrong = validateInput(fields, typed.value, setup.required);
      setErrors(wrong);
      setAttempts((count) => count + 1);
      if (Object.keys(wrong).length > 0) throw new Error('Please correct the marked fields.');
      const values = { ...valuesToSend(fields, typed.value, initial), ...setup.values };
      try {
        const answer = await (setup.sender ?? call)(
          setup.endpoint,
          setup.operation,
          setup.shape?.(values) ?? values,
          setup.options,
        );
        typed.saved();
        // These are now the stored values, so changing a field back counts as a change.
        setInitial(typed.value);
        return answer;
      } catch (failure) {
        setErrors(serverFieldErrors(failure, fields));
        setAttempts((count) => count + 1);
        throw failure;
      }
    },
  };
}
