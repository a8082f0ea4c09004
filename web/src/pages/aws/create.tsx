/** A new role or static role. */
import { Card, Notice } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { kindOf } from '../accounts/engine.ts';
import { EngineHeader } from '../accounts/engine-header.tsx';
import { NewEntry } from '../accounts/new-entry.tsx';
import { AWS } from './kinds.ts';
import { RoleForm } from './role-form.tsx';

export default function Create() {
  const { mount, tab } = useRouteParams();
  const kind = kindOf(AWS, tab);
  return (
    <>
      <EngineHeader engine={AWS} mount={mount} />
      <Card title={`New ${kind.one}`}>
        <NewEntry
          key={tab}
          engine={AWS}
          Form={RoleForm}
          mount={mount}
          kind={kind}
          data={{ rotation_period: '24h' }}
        >
          {kind.tab === 'static-roles' && (
            <Notice tone="warning" title="The user gets a new access key immediately.">
              If it already has two keys, the older one is deleted.
            </Notice>
          )}
        </NewEntry>
      </Card>
    </>
  );
}
