/** Mounting a secrets engine of any type that the server has. */
import { sysMount } from '@holdfast/api/endpoints/sys-mounts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { RadioCards, TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { mountType } from '../../mount-types.ts';
import { mountRoute } from '../../route-paths.ts';
import { pluginChoice } from '../plugins/catalog.ts';
import { LOCAL_HELP } from './mounts.ts';
import { checkPath } from './path.ts';
import { useMountable } from './use-mountable.ts';

export default function EnableEngine() {
  const go = useGo();
  const { types, plugins, fieldsOf } = useMountable('secret');
  const choices = [...types.flatMap(choicesOf), ...plugins.map(pluginChoice)];
  const typed = useDraft('engine', { path: '', choice: 'kv-2' });
  const { path, choice } = typed.value;
  const version = /^kv-(\d)$/.exec(choice)?.[1];
  const type = version === undefined ? choice : 'kv';
  const mountPath = path.trim().replace(/\/+$/, '');
  const wrong = checkPath(mountPath);
  const whyNot = useDenial(wrong === undefined ? `sys/mounts/${mountPath}` : undefined, 'update', 'create');
  return (
    <>
      <PageHeader title="Enable a secrets engine" crumbs={[{ to: '/secrets', label: 'Secrets' }]}>
        A secrets engine stores, generates or uses secrets under its own mount path.
      </PageHeader>
      <Card title="New engine">
        <EndpointForm
          endpoint={sysMount}
          operation="update"
          fields={['description', 'local', 'config']}
          more={['config']}
          help={{ local: LOCAL_HELP }}
          values={{
            path: mountPath,
            ...fieldsOf(type),
            ...(version !== undefined && { options: { version } }),
          }}
          why={wrong ?? whyNot}
          submit="Enable engine"
          onDone={() => go(mountType(type).contents?.(mountPath) ?? mountRoute(mountPath))}
          cancel={<ButtonLink to="/secrets">Cancel</ButtonLink>}
        >
          <RadioCards label="Type" {...bindField(typed, 'choice')} options={choices} />
          <TextField
            label="Path"
            {...bindField(typed, 'path')}
            error={path === '' ? undefined : wrong}
            help="Where it is mounted, for example secret or team/keys."
          />
        </EndpointForm>
      </Card>
    </>
  );
}

/** The two versions of KV are as different as two types. */
function choicesOf(type: string) {
  const { label, text = '' } = mountType(type);
  if (type !== 'kv') return [{ value: type, label, text }];
  return [
    {
      value: 'kv-2',
      label: 'KV version 2',
      text: 'Keeps older versions. A deleted one can be restored.',
    },
    {
      value: 'kv-1',
      label: 'KV version 1',
      text: 'Keeps only the last value. Each write permanently replaces it.',
    },
  ];
}
