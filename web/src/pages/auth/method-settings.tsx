/** The settings that every auth method has, and the action that disables it. */

import { sysAuthMount, sysAuthTune } from '@holdfast/api/endpoints/sys-auth';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { PluginHelp } from '../plugins/help.tsx';
import { mountFacts } from '../secrets/mount-facts.tsx';
import { PLUGIN_TUNED, TUNED, tuned, tuneHelp } from '../secrets/settings.ts';
import { SettingsCard } from '../secrets/settings-card.tsx';
import { Lockout } from './lockout.tsx';
import type { Method } from './use-method.ts';

export function MethodSettings({ method }: { readonly method: Method }) {
  const { path: mount, type, plugin } = method.mount;
  const go = useGo();
  const path = mount.replace(/\/$/, '');
  const whyNot = useDenialReason([`sys/auth/${path}`, `sys/auth/${path}/tune`]);
  return (
    <>
      {plugin && <PluginHelp mount={`auth/${mount}`} />}
      <SettingsCard
        title="Method"
        facts={mountFacts(method.mount)}
        endpoint={sysAuthTune}
        values={{ path }}
        why={whyNot(`sys/auth/${path}/tune`, 'update', 'sudo')}
        form={(settings) => ({
          fields: [...TUNED, 'token_type', ...(plugin ? PLUGIN_TUNED : [])],
          initial: tuned(settings),
          help: {
            ...tuneHelp(settings),
            listing_visibility: '"unauth" lists this method on the login page; "hidden" does not.',
          },
          more: ['token_type'],
        })}
      />
      <Lockout type={type} path={path} why={whyNot(`sys/auth/${path}/tune`, 'update', 'sudo')} />
      <ActionsCard title="Method actions">
        <ActionRow
          title="Disable"
          text="Deletes the method with all its data and revokes every token it issued."
        >
          <ActionButton
            label="Disable method"
            danger
            why={whyNot(`sys/auth/${path}`, 'delete', 'sudo')}
            title={`Disable ${mount}?`}
            confirm="Disable"
            typed={confirmWord(mount)}
            act={async () => {
              await call(sysAuthMount, 'delete', { path });
              go('/auth');
            }}
          >
            <p>
              All tokens issued by <strong>{mount}</strong> are revoked. Its users, roles and configuration
              can be recovered only from a backup.
            </p>
          </ActionButton>
        </ActionRow>
      </ActionsCard>
    </>
  );
}
