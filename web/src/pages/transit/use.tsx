/** Encrypting, signing and the like with a key, by hand: to try it, or for a single value. */

import { transitKey } from '@holdfast/api/endpoints/transit-keys';
import { isDenied } from '../../api/denied.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { AfterAcl } from '../../components/after-acl.tsx';
import { ErrorNotice, Loading, Notice, TabbedHeader } from '../../components/page.tsx';
import { keyRoute, keyUseRoute, transitRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';
import { ActionForm } from './action-form.tsx';
import { ACTIONS, actionsOf, requestOf, variantsOf } from './actions.ts';

export default function UseKey() {
  const { mount, name, tab } = useRouteParams();
  const { answer, error, loading } = useRead(transitKey, { name }, { mount });
  const acl = useAcl();
  // A token may be allowed to use a key but not to read it. All operations are then offered.
  const actions = isDenied(error) ? ACTIONS : answer === undefined ? [] : actionsOf(answer.data);
  const action = actions.find((one) => one.name === tab);
  const tabs = actions.map((one) => ({
    to: keyUseRoute(mount, name, one.name),
    label: one.label,
    needs: variantsOf(acl, one, mount, name).map((variant) => ({
      path: requestOf(one, mount, name, variant),
    })),
  }));
  return (
    <>
      <TabbedHeader
        title={`Use ${name}`}
        label="Operations"
        tabs={tabs}
        crumbs={[
          ...mountCrumbs(mount, transitRoute(mount)),
          { to: keyRoute(mount, name), label: name, needs: { path: `${mount}keys/${name}`, can: 'read' } },
        ]}
      />
      {!isDenied(error) && <ErrorNotice error={error} title="This key cannot be shown" />}
      {loading && <Loading what="Loading the key" />}
      {answer !== undefined && action === undefined && (
        <Notice tone="warning" title={`A key of type ${String(answer.data['type'])} cannot do this.`} />
      )}
      {action !== undefined && (
        <AfterAcl>
          <ActionForm
            key={action.name}
            mount={mount}
            name={name}
            isDerived={answer === undefined ? 'unknown' : answer.data['derived'] === true}
            action={action}
          />
        </AfterAcl>
      )}
    </>
  );
}
