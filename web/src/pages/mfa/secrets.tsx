/** An administrator generates and destroys the secrets of one method. */
import { mfaAdminDestroy, mfaAdminGenerate } from '@holdfast/api/endpoints/identity-mfa';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { Button } from '../../components/button.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { SelectField } from '../../components/field.tsx';
import { Card, ErrorNotice, Notice } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { KINDS, memberText } from '../identity/kinds.ts';
import { useMembers } from '../identity/use-members.ts';
import { Generated } from './generated.tsx';

const [GENERATE, DESTROY] = [`identity/${mfaAdminGenerate.path}`, `identity/${mfaAdminDestroy.path}`];

export function Secrets({ methodId }: { readonly methodId: string }) {
  const { members, error } = useMembers(KINDS.entities);
  const whyNot = useDenialReason([GENERATE, DESTROY]);
  const { busy, failure, send } = useSending();
  const [entityId, setEntity] = useState('');
  const [outcome, setOutcome] = useState<ApiResponse | 'destroyed'>();
  const entity = members.find(({ id }) => id === entityId);
  const values = { method_id: methodId, entity_id: entityId };
  const unchosen = entity === undefined ? 'Choose an entity.' : undefined;
  return (
    <Card title="Secrets of users">
      {typeof outcome === 'object' ? (
        <Generated answer={outcome} onDone={() => setOutcome(undefined)} />
      ) : (
        <>
          <SelectField
            label="Entity"
            help="A user has an entity after the first login."
            value={entityId}
            onChange={(id) => {
              setEntity(id);
              setOutcome(undefined);
            }}
            options={[
              { value: '', label: 'Choose by name' },
              ...members.map((member) => ({ value: member.id, label: memberText(member) })),
            ]}
          />
          <ErrorNotice error={failure ?? error} />
          {outcome === 'destroyed' && <Notice tone="success" live title="The secret is destroyed." />}
          <div className="form-actions">
            <Button
              busy={busy}
              why={whyNot(GENERATE, 'update') ?? unchosen}
              onClick={() =>
                void send(async () => setOutcome(await call(mfaAdminGenerate, 'update', values)))
              }
            >
              Generate secret
            </Button>
            {entity !== undefined && (
              <ActionButton
                label="Destroy secret"
                title={`Destroy the secret of ${memberText(entity)}?`}
                confirm="Destroy"
                typed="destroy"
                danger
                why={whyNot(DESTROY, 'update')}
                act={async () => {
                  await call(mfaAdminDestroy, 'update', values);
                  setOutcome('destroyed');
                }}
              >
                <p>
                  Its passcodes stop working. With self-enrollment, the user's password is enough for a new
                  one.
                </p>
              </ActionButton>
            )}
          </div>
        </>
      )}
    </Card>
  );
}
