/** The paths of an external plugin's mount, from its own path help. Asking for them also shows whether it runs. */
import { declare } from '@holdfast/api';
import { useRead } from '../../api/use-read.ts';
import { object, text } from '../../cluster/json-fields.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, ErrorNotice, Loading } from '../../components/page.tsx';

const HELP = declare({
  backend: 'plugin',
  path: '',
  synopsis: '',
  description: '',
  fields: { help: { type: 'string', in: 'query', description: '' } },
  operations: { read: { summary: '', access: 'token' } },
});

const METHODS = ['get', 'post', 'patch', 'delete'];

export function PluginHelp({ mount }: { readonly mount: string }) {
  const { answer, error, loading } = useRead(HELP, { help: '1' }, { mount });
  const paths = Object.entries(object(object(answer?.data['openapi'])?.['paths']) ?? {});
  return (
    <Card title="Plugin paths" actions={<ButtonLink to="/console">Open the console</ButtonLink>}>
      <ErrorNotice error={error} title="The plugin is unavailable" />
      {loading && <Loading what="Asking the plugin" />}
      {answer !== undefined && paths.length === 0 && <p>The plugin does not describe its paths.</p>}
      <ItemTable label="Paths of the plugin" items={paths}>
        {([path, item]) => ({
          key: path,
          Path: <code>{mount + path.slice(1)}</code>,
          Methods: METHODS.filter((method) => object(item)?.[method])
            .join(', ')
            .toUpperCase(),
          Description: text(object(item)?.['description']),
        })}
      </ItemTable>
    </Card>
  );
}
