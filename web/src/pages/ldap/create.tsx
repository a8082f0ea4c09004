/** A new role or library set. */
import { Card, Notice } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { kindOf } from '../accounts/engine.ts';
import { EngineHeader } from '../accounts/engine-header.tsx';
import { NewEntry } from '../accounts/new-entry.tsx';
import { EntryForm } from './entry-form.tsx';
import { LDAP } from './kinds.ts';

const DEFAULTS = { rotation_period: '24h', default_ttl: '1h', max_ttl: '24h' };

export default function Create() {
  const { mount, tab } = useRouteParams();
  const kind = kindOf(LDAP, tab);
  const rotation = kind.tab !== 'roles' && (
    <Notice tone="warning" title="Passwords are rotated immediately.">
      To keep them for now, choose "Skip import rotation" under "More options".
    </Notice>
  );
  return (
    <>
      <EngineHeader engine={LDAP} mount={mount} />
      <Card title={`New ${kind.one}`}>
        <NewEntry key={tab} engine={LDAP} Form={EntryForm} data={DEFAULTS} {...{ mount, kind }}>
          {rotation}
        </NewEntry>
      </Card>
    </>
  );
}
