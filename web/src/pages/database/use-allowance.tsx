/** A new role is of no use until its connection allows it, so its form offers to add it there. */
import { databaseConnection } from '@holdfast/api/endpoints/database';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { CheckboxField } from '../../components/field.tsx';
import { Notice } from '../../components/page.tsx';
import { validateInput } from '../../forms/model.ts';
import type { EndpointFormState } from '../../forms/use-endpoint-form.ts';
import type { Entry } from '../accounts/engine.ts';
import { allowedRolesOf, allows, withRole } from './allowed-roles.ts';

/**
 * Returns the checkbox that adds the role to the connection's `allowed_roles`, and a `send` that does so before it submits the
 * form. `connection` is the stored data of the chosen connection. If it is undefined, no checkbox is offered.
 */
export function useAllowance(
  form: EndpointFormState,
  { mount, name: role }: Entry,
  connection: Json | undefined,
) {
  const [isWanted, setWanted] = useState(true);
  const name = String(form.typed['db_name']);
  const path = `${mount}config/${name}`;
  const why = useDenialReason(connection === undefined ? [] : [path])(path, 'update');
  if (connection === undefined || allows(allowedRolesOf(connection), role)) return { send: form.send };
  if (why !== undefined) {
    const field = (
      <Notice tone="warning" title={`The connection ${name} does not allow this role.`}>
        {why}
      </Notice>
    );
    return { send: form.send, field };
  }
  // The server rejects a static role that is not allowed. So the connection is updated first, and reverted if the role is
  // rejected.
  const send = async () => {
    if (!isWanted || Object.keys(validateInput(form.fields, form.typed)).length > 0) return form.send();
    const { data } = await call(databaseConnection, 'read', { name }, { mount });
    const allow = (allowed_roles: readonly string[]) =>
      call(
        databaseConnection,
        'update',
        { name, allowed_roles, verify_connection: data['verify_connection'] },
        { mount },
      );
    await allow(withRole(allowedRolesOf(data), role));
    return form.send().catch(async (error: unknown) => {
      await Promise.allSettled([allow(allowedRolesOf(data))]);
      throw error;
    });
  };
  const field = (
    <CheckboxField
      label={`Add this role to the allowed roles of ${name}`}
      help="The connection refuses every role that is not listed there."
      checked={isWanted}
      onChange={setWanted}
    />
  );
  return { send, field };
}
