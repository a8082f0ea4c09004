/** The external plugins of the catalog. */
import '../../components/daily.css';
import { sysPluginsCatalog, sysPluginsCatalogEntry } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { mounting, reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { text } from '../../cluster/json-fields.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Empty, ErrorNotice, Loading, PageHeader, Table, Tag } from '../../components/page.tsx';
import type { Tone } from '../../components/tone.ts';
import { type Plugin, pluginsIn } from './catalog.ts';

const TYPES: Readonly<Record<string, string>> = {
  auth: 'Auth method',
  database: 'Database',
  secret: 'Secrets engine',
};

const STATES: Readonly<Record<string, readonly [string, Tone]>> = {
  running: ['Running', 'success'],
  idle: ['Idle', 'neutral'],
  failed: ['Failed', 'danger'],
  'not-installed': ['Not installed', 'danger'],
};

export default function Plugins() {
  const { answer, error, loading } = useRead(sysPluginsCatalog);
  const plugins = pluginsIn(answer?.data).filter(({ isBuiltIn }) => !isBuiltIn);
  return (
    <>
      <PageHeader
        title="Plugins"
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        actions={
          plugins.length > 0 && (
            <>
              <ButtonLink to="/secrets/enable" needs={mounting('mounts')}>
                Enable an engine
              </ButtonLink>
              <ButtonLink to="/auth/enable" needs={mounting('auth')}>
                Enable an auth method
              </ButtonLink>
            </>
          )
        }
      >
        The external plugins in the catalog, with their state on the active node. An idle plugin starts on
        demand.
      </PageHeader>
      <ErrorNotice error={error} title="The plugins cannot be listed" />
      {loading && <Loading what="Loading the list of plugins" />}
      {answer !== undefined && plugins.length === 0 && (
        <Empty title="No external plugin is registered">
          Copy its binary to the <code>plugin_directory</code> of every node, and register it with the command
          line.
        </Empty>
      )}
      {plugins.length > 0 && (
        <Table label="Plugins" columns={['Name', 'Type', 'Version', 'SHA-256', 'State']}>
          {plugins.map((plugin) => (
            <PluginRow key={plugin.key} plugin={plugin} />
          ))}
        </Table>
      )}
    </>
  );
}

function PluginRow({ plugin: { type, name, version, sha256, state } }: { readonly plugin: Plugin }) {
  // Only the root namespace is told the state.
  const [label, tone] = STATES[state] ?? ['Registered', 'neutral'];
  const mayAsk = reaches(useAcl(), { path: `sys/plugins/catalog/${type}/${name}`, can: 'read', sudo: true });
  const { answer } = useRead(
    sysPluginsCatalogEntry,
    { type, name, version },
    { when: mayAsk && tone === 'danger' },
  );
  return (
    <tr>
      <td>
        <strong className="wide-name">{name}</strong>
      </td>
      <td className="nowrap">{TYPES[type]}</td>
      <td>{version || <span className="muted">–</span>}</td>
      <td>
        <code className="nowrap" title={sha256}>
          {sha256.slice(0, 12)}…
        </code>
      </td>
      <td>
        <Tag tone={tone}>{label}</Tag> {answer && <code>{text(answer.data['state_reason'])}</code>}
      </td>
    </tr>
  );
}
