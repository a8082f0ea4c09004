/** Rotates the bind password of an LDAP engine or auth method. */
import type { Endpoint } from '@holdfast/api';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Notice } from '../../components/page.tsx';

export function BindRotation({ mount, endpoint }: { readonly mount: string; readonly endpoint: Endpoint }) {
  const [isRotated, setRotated] = useState(false);
  return (
    <Card title="Bind password">
      {isRotated && <Notice tone="success" live title="The bind password is rotated." />}
      <p className="help">Gives the bind account a new password, which only this mount knows.</p>
      <div>
        <ActionButton
          label="Rotate bind password"
          why={useDenial(mount + endpoint.path, 'update')}
          title="Rotate the bind password?"
          confirm="Rotate"
          act={async () => {
            await call(endpoint, 'update', {}, { mount });
            setRotated(true);
          }}
        >
          <p>Anything else that binds as this account stops working, and the new password cannot be read.</p>
        </ActionButton>
      </div>
    </Card>
  );
}
