/** The findings that only the doctor's visit to a node makes: its configuration, names, routes and plugins, and the on-call token. */
import {
  CERTIFICATES,
  CONFIGURATION,
  NETWORK,
  PLUGINS,
  PUBLIC_ADDRESS,
  READINESS,
  TOKEN,
  type Words,
} from '@holdfast/api/checks';
import { PUBLIC_NAME } from '@holdfast/api/doctor/report';
import type { Readiness } from '@holdfast/api/failover';
import type { PublicAddressCheck } from '@holdfast/api/hooks';
import { ON_CALL } from '@holdfast/api/operator-policies';
import { utc } from '@holdfast/api/time';
import type { PluginId } from '../../../model/mounts/external-plugins.ts';
import { failed, type Finding as HopResult } from '../doctor/hops.ts';
import type { TraceFailure } from '../doctor/prober.ts';

type Names = { names: readonly string[] };
/** The capabilities on `path` that the token lacks for a `task` of the runbook. */
type RightsGap = { task: string; path: string; lacking: readonly string[] };

const PATHS_SHOWN_MAX = 4;
const RELOAD = 'run "systemctl reload holdfast", or send SIGHUP';
const CHECK_DNS = 'Check its DNS record, and that the load balancer follows /v1/sys/health of all nodes.';

export const DOCTOR_FINDINGS = {
  'reload-failed': CONFIGURATION.of('last reload').warn(
    ({ time, cause }: { time: number; cause: string }) => ({
      reason: `The reload at ${utc(time)} failed: ${cause}.`,
      remedy: `Correct the files, and ${RELOAD}. The server log has the whole message.`,
    }),
  ),
  'would-not-start': CONFIGURATION.of('next start').warn(({ cause }: { cause: string }) => ({
    reason: `The server would not start with the files on disk: ${cause}.`,
    remedy:
      'Correct the files before you restart this node. After a copy of generated files, install.sh sets their owner.',
  })),
  'restart-pending': CONFIGURATION.of('restart').warn(({ names }: Names) => ({
    reason: `Changed on disk, and waiting for a restart: ${names.join(', ')}.`,
    remedy: 'Run "systemctl restart holdfast", on one node at a time.',
  })),
  'reload-pending': CONFIGURATION.of('reload').warn(({ names }: Names) => ({
    reason: `Changed on disk, and not loaded yet: ${names.join(', ')}.`,
    remedy: `A reload is enough: ${RELOAD}.`,
  })),
  'name-not-covered': CERTIFICATES.warn(({ setting, host }: { setting: string; host: string }) => ({
    subject: setting,
    reason: `No listener has a certificate for ${host}.`,
    remedy: `Reissue the certificate with that name and send SIGHUP${setting === PUBLIC_NAME ? ', unless the load balancer terminates TLS' : ''}.`,
  })),

  'no-network': NETWORK.unknown(() => ({
    reason: 'This server has no network to check.',
    remedy: 'Run the doctor on a real node.',
  })),
  'route-fails': NETWORK.warn(({ address, failure }: { address: string; failure: TraceFailure }) => {
    const { reason, remedy } = failed('cluster', failure);
    const ifRefused =
      'Start that node. Check its cluster_addr and cluster_address, and the firewalls in between.';
    return { subject: address, reason, remedy: failure.cause === 'refused' ? ifRefused : remedy };
  }),
  'primary-not-reached': NETWORK.stop(({ hop }: { hop: HopResult | undefined }) => ({
    reason:
      `The node reaches no active node of the primary, so it cannot replicate. ${hop?.reason ?? ''}`.trim(),
    remedy: hop?.remedy ?? 'Start the primary, or open its cluster ports to this node.',
  })),
  'public-address-elsewhere': PUBLIC_ADDRESS.warn(({ summary }: PublicAddressCheck) => ({
    reason: summary,
    remedy: CHECK_DNS,
  })),
  'public-address-unknown': PUBLIC_ADDRESS.unknown(({ summary }: PublicAddressCheck) => ({
    reason: summary,
    remedy: `${CHECK_DNS} A busy host can also miss the short deadline, so run the doctor again first.`,
  })),
  'no-secondary': READINESS.of('link').stop(() => ({
    reason: 'The primary has no DR secondary.',
    remedy: 'Add one, or rejoin the former primary.',
  })),
  'secondary-away': READINESS.of('link').stop(({ name }: { name: string }) => ({
    reason: `The DR secondary ${name} is not connected.`,
    remedy: 'Start and unseal its nodes, or repair the route from them.',
  })),
  'cannot-take-over': READINESS.stop(({ summary }: Pick<Readiness, 'summary'>) => ({
    reason: summary,
    remedy: 'Run "holdfast operator dr status" there.',
  })),

  'proxy-withheld': PLUGINS.of('proxy').warn(({ names }: Names) => ({
    reason: `This node has ${names.join(', ')}, and plugins do not.`,
    remedy: 'Add the names to plugin_environment, or add "NAME=" if plugins need no proxy.',
  })),
  /** `refusal` is the error that a request to its mounts gets, which says how to register it. */
  'plugin-unregistered': PLUGINS.warn(({ id, refusal }: { id: PluginId; refusal: string }) => ({
    subject: `${id.kind} ${id.name}`,
    reason: 'It is in use but not registered, so its mounts or connections are unavailable.',
    remedy: refusal,
  })),
  'mounts-unread': PLUGINS.unknown(({ error }: { error: string }) => ({
    reason: `The mounts could not be read: ${error}.`,
    remedy: 'Try again.',
  })),

  'token-not-given': TOKEN.unknown(() => ({
    reason: 'Your token is not an orphan batch token, so it cannot be the on-call token.',
    remedy: 'Use the on-call token, or add -on-call-token.',
  })),
  'token-invalid': TOKEN.stop(() => ({
    reason: 'The token has expired, was revoked, or belongs to another deployment.',
    remedy: replaceToken(ON_CALL),
  })),
  'token-not-portable': TOKEN.stop(({ role, isBatch }: { role: string; isBatch: boolean }) => ({
    reason: `The token ${isBatch ? 'has a parent' : 'is not a batch token'}, so a DR secondary refuses it.`,
    remedy: replaceToken(role),
  })),
  'token-expiring': TOKEN.warn(({ role, expireTime }: { role: string; expireTime: number }) => ({
    reason: `The token expires at ${utc(expireTime)}.`,
    remedy: replaceToken(role),
  })),
  'token-lacks-rights': TOKEN.warn(lackingRights),
  'token-cannot-fail-over': TOKEN.stop(lackingRights),
};

function replaceToken(role: string): string {
  return `Have an administrator create a new token with the token role "${role}".`;
}

function lackingRights({ role, gaps }: { role: string; gaps: readonly RightsGap[] }): Words {
  const tasks = [...new Set(gaps.map(({ task }) => task))].join('; ');
  const shown = gaps.slice(0, PATHS_SHOWN_MAX).map(({ path, lacking }) => `${lacking.join(', ')} on ${path}`);
  if (gaps.length > shown.length) shown.push(`and ${gaps.length - shown.length} more`);
  return {
    reason: `The token lacks capabilities to ${tasks}. It needs ${shown.join('; ')}.`,
    remedy: `Have an administrator write the policy "${role}" as ${role === ON_CALL ? 'the runbook has it' : 'it is generated'}.`,
  };
}
