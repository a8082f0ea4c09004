/** Settings of a secrets engine. */

import { sysMount, sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { ErrorNotice, Loading, PageHeader, Tag } from '../../components/page.tsx';
import { settingsTitle } from '../../declared.ts';
import { useGo } from '../../leaving/use-go.ts';
import { mountType } from '../../mount-types.ts';
import { useDeclared } from '../../use-declared.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { PluginHelp } from '../plugins/help.tsx';
import { mountFacts } from './mount-facts.tsx';
import { type Mount, mountTypeLabel } from './mounts.ts';
import { PLUGIN_TUNED, TUNED, tuned, tuneHelp } from './settings.ts';
import { SettingsCard } from './settings-card.tsx';
import { useMount } from './use-mount.ts';

export default function MountSettings() {
  const { mount: path } = useRouteParams();
  const { mount, error } = useMount(path);
  const contents = mount && mountType(mount.type).contents;
  return (
    <>
      <PageHeader
        title={path}
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        tags={mount !== undefined && <Tag tone="info">{mountTypeLabel(mount)}</Tag>}
        actions={contents !== undefined && <ButtonLink to={contents(path)}>Browse</ButtonLink>}
      >
        {mount?.description}
      </PageHeader>
      <ErrorNotice error={error} title="This engine cannot be shown" />
      {mount === undefined && error === undefined && <Loading what="Loading the settings" />}
      {mount !== undefined && <Settings key={mount.path} mount={mount} />}
    </>
  );
}

function Settings({ mount }: { readonly mount: Mount }) {
  const bareMount = mount.path.replace(/\/$/, '');
  const tunePath = `sys/mounts/${bareMount}/tune`;
  // Version 1 of KV has no settings of its own.
  const { declared } = useDeclared(mount.type === 'kv' && mount.version === 1 ? undefined : mount.type);
  const configs = declared?.settings ?? [];
  const whyNot = useDenialReason([
    tunePath,
    `sys/mounts/${bareMount}`,
    ...configs.map(({ path }) => `${mount.path}${path}`),
  ]);
  return (
    <>
      {mount.plugin && <PluginHelp mount={mount.path} />}
      <SettingsCard
        title="Engine"
        facts={mountFacts(mount)}
        endpoint={sysMountTune}
        values={{ path: bareMount }}
        why={whyNot(tunePath, 'update')}
        form={(settings) => ({
          fields: [...TUNED, ...(mount.plugin ? PLUGIN_TUNED : [])],
          initial: tuned(settings),
          help: tuneHelp(settings),
          more: ['listing_visibility'],
        })}
      />
      {configs.map((endpoint) => (
        <SettingsCard
          key={endpoint.path}
          title={settingsTitle(endpoint)}
          endpoint={endpoint}
          options={{ mount: mount.path }}
          why={whyNot(`${mount.path}${endpoint.path}`, 'update')}
          form={(settings) => ({ initial: settings })}
        />
      ))}
      <EngineActions
        mount={mount}
        whyNotTune={whyNot(tunePath, 'update')}
        whyNotDisable={whyNot(`sys/mounts/${bareMount}`, 'delete')}
      />
    </>
  );
}

function EngineActions({
  mount,
  whyNotTune,
  whyNotDisable,
}: {
  readonly mount: Mount;
  readonly whyNotTune: string | undefined;
  readonly whyNotDisable: string | undefined;
}) {
  const go = useGo();
  const path = mount.path.replace(/\/$/, '');
  return (
    <ActionsCard title="Engine actions">
      {mount.type === 'kv' && mount.version === 1 && (
        <ActionRow
          title="Keep versions"
          text="Turns this engine into KV version 2. Every existing secret becomes version 1. This cannot be undone."
        >
          <ActionButton
            label="Upgrade to version 2"
            why={whyNotTune}
            title={`Upgrade ${mount.path} to version 2?`}
            confirm="Upgrade"
            typed={confirmWord(mount.path)}
            act={async () => {
              await call(sysMountTune, 'update', { path, options: { version: '2' } });
              go('/secrets');
            }}
          >
            <p>
              Clients and policies must then use paths with data/ for secrets under{' '}
              <strong>{mount.path}</strong>.
            </p>
          </ActionButton>
        </ActionRow>
      )}
      <ActionRow title="Disable" text="Deletes the engine with all its secrets and revokes its leases.">
        <ActionButton
          label="Disable engine"
          danger
          why={whyNotDisable}
          title={`Disable ${mount.path}?`}
          confirm="Disable"
          typed={confirmWord(mount.path)}
          act={async () => {
            await call(sysMount, 'delete', { path });
            go('/secrets');
          }}
        >
          <p>
            All data under <strong>{mount.path}</strong> is deleted, including every version. It can be
            recovered only from a backup.
          </p>
        </ActionButton>
      </ActionRow>
    </ActionsCard>
  );
}
