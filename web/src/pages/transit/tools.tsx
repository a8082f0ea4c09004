/** The transit operations that need no key. */
import { AfterAcl } from '../../components/after-acl.tsx';
import { Notice } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { ActionForm } from './action-form.tsx';
import { TOOLS } from './actions.ts';
import { EngineHeader } from './engine-header.tsx';

export default function Tools() {
  const { mount, tab } = useRouteParams();
  const tool = TOOLS.find(({ name }) => name === tab);
  return (
    <>
      <EngineHeader mount={mount} />
      {tool === undefined ? (
        <Notice tone="warning" title={`This engine has no tab "${tab}".`} />
      ) : (
        <AfterAcl>
          <ActionForm key={tool.name} mount={mount} action={tool} />
        </AfterAcl>
      )}
    </>
  );
}
