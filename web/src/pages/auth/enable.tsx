/** Enabling an auth method of any type that the server has. */
import { sysAuthMount } from '@holdfast/api/endpoints/sys-auth';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { RadioCards, TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { authName, mountType } from '../../mount-types.ts';
import { authMountRoute } from '../../route-paths.ts';
import { pluginChoice } from '../plugins/catalog.ts';
import { LOCAL_HELP } from '../secrets/mounts.ts';
import { checkPath } from '../secrets/path.ts';
import { useMountable } from '../secrets/use-mountable.ts';

export default function EnableMethod() {
  const go = useGo();
  const { types, plugins, fieldsOf } = useMountable('auth');
  const typed = useDraft('method', { type: 'userpass', path: 'userpass' });
  const { type, path } = typed.value;
  const mountPath = path.trim().replace(/\/+$/, '');
  const wrong = checkPath(mountPath);
  const whyNot = useDenial(wrong === undefined ? `sys/auth/${mountPath}` : undefined, 'update', 'sudo');
  return (
    <>
      <PageHeader title="Enable an auth method" crumbs={[{ to: '/auth', label: 'Auth methods' }]} />
      <Card title="New auth method">
        <EndpointForm
          endpoint={sysAuthMount}
          operation="update"
          fields={['description', 'local', 'config']}
          more={['config']}
          help={{ local: LOCAL_HELP }}
          values={{ path: mountPath, ...fieldsOf(type) }}
          why={wrong ?? whyNot}
          submit="Enable method"
          onDone={() => go(authMountRoute(mountPath))}
          cancel={<ButtonLink to="/auth">Cancel</ButtonLink>}
        >
          <RadioCards
            label="Type"
            value={type}
            onChange={(next) =>
              // Unless the user has chosen a path, it follows the type.
              typed.set((now) => ({
                type: next,
                path: now.path === fieldsOf(now.type).type ? fieldsOf(next).type : now.path,
              }))
            }
            options={types
              .map((name) => {
                const { label, text = '' } = mountType(authName(name));
                return { value: name, label, text };
              })
              .concat(plugins.map(pluginChoice))}
          />
          <TextField
            label="Path"
            value={path}
            onChange={(next) => typed.set((now) => ({ ...now, path: next }))}
            error={wrong}
            help="Under auth/. The same type can be enabled at several paths."
          />
        </EndpointForm>
      </Card>
    </>
  );
}
