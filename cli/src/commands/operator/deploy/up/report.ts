/** The report that `up` prints when it finishes, and when it is rerun afterwards. */

import { dirname, resolve } from 'node:path';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { quoted } from '../../../../client/curl.ts';
import type { ExitCode } from '../../../../command.ts';
import { Failure, RequestError } from '../../../../failure.ts';
import { columns } from '../../../../output/table.ts';
import { addressesOf, healthAt, type NodeHealth } from './nodes.ts';
import { allOf, reasonOf } from './requests.ts';
import type { Run } from './run.ts';
import type { Rebuild } from './state.ts';

const PRIMARY = 'DR primary';
const SECONDARY = 'DR secondary';
const SECONDARY_STATUS = 472;

/** Returns the text that ends a first run: where the key shares, passwords and on-call token are, and what to do with them. */
export function nextSteps(run: Run): string {
  const { description, call } = run.options;
  const { sites, keyThreshold, keyShares, witness, publicAddr, administrators } = description;
  const use = sites.some(({ sealType }) => sealType === 'shamir')
    ? 'unseal a node after each restart'
    : 'unseal the nodes if the seal is lost';
  const lines = [
    `\nSuccess! ${sites[0].name} is the primary, ${sites[1].name} is its DR secondary, and the root token is revoked.`,
    `\nKey shares: ${dirname(run.pathOf(LAYOUT.keyShare(1)))}`,
    '  Give each file to a different person, and delete it here. There is no other copy.',
    `  Any ${keyThreshold} of the ${keyShares} ${use}, at either site. Store them apart from the backups.`,
    run.state.pgpKeys.length > 0 && '  Each holder decrypts theirs with: base64 -d FILE | gpg --decrypt',
    `\nPasswords: ${dirname(run.pathOf(LAYOUT.administrator('name')))}`,
    '  Each administrator logs in, changes the password and sets up MFA:',
    `    export VAULT_ADDR=${quoted(publicAddr)} VAULT_CACERT=${quoted(resolve(run.pathOf(LAYOUT.ca)))}`,
    ...administrators.map((name) => `    ${call.program} login -method=userpass username=${name}`),
    `\nOn-call token: ${run.pathOf(LAYOUT.onCallToken)}`,
    '  Store it outside this deployment. It expires within 30 days, so schedule its replacement.',
    '  The audit log names its holder, so create a token of their own for everybody else.',
    `  With it, "${call.program} operator dr doctor" checks the whole deployment.`,
    witness && '\nAutomatic failover only observes until you set its mode to "on".',
  ];
  return lines.filter(Boolean).join('\n');
}

/** Returns the text that ends a run with `-rebuild`. The kind `restore` means that both sites were rebuilt from a backup. */
export function rebuildSummary(
  run: Run,
  { kind, primary, restoredTo, notices = [], failover }: Rebuild,
): string {
  const { description, call } = run.options;
  const [a, b] = (primary === 0 ? description.sites : description.sites.toReversed()).map(({ name }) => name);
  const lines = [
    `\nSuccess! ${a} is the primary, ${b} is its DR secondary, and every described host is a voter.`,
    ...(kind === 'restore'
      ? [
          `\nThe data is as of ${restoredTo ?? 'the backup'}. So are its key shares, passwords and tokens: what was revoked`,
          'later is valid again. See docs/rebuild.md#after-a-restore.',
          ...notices.map((notice) => `\nWARNING: ${notice}`),
          `\nOn-call token: ${run.pathOf(LAYOUT.onCallToken)}`,
          description.witness &&
            failover?.mode !== 'on' &&
            '\nAutomatic failover only observes until you set its mode to "on".',
        ]
      : []),
    `\n"${call.program} operator dr doctor" checks the whole deployment.`,
  ];
  return lines.filter(Boolean).join('\n');
}

/**
 * Reports on a deployment that is already up. Either site may be the primary by now. It uses no token, so it knows only the
 * health of each node.
 */
export async function reportFinished(run: Run): Promise<ExitCode> {
  const { description, send, call } = run.options;
  const nodes = await allOf(
    description.sites.flatMap((site, at) =>
      addressesOf(site).map(async (address) => {
        try {
          const health = await healthAt(send, address);
          return { site, address, health, role: roleOf(health, run.state.sites[at]?.clusterId) };
        } catch (error) {
          if (!(error instanceof RequestError)) throw error;
          return { site, address, health: undefined, role: `unknown: ${reasonOf(error)}` };
        }
      }),
    ),
  );
  call.terminal.output(
    `${run.pathOf(LAYOUT.upState)} records a completed run, so nothing was changed. The nodes report:\n`,
  );
  call.terminal.output(columns(nodes.map(({ site, address, role }) => [site.name, address, role])));
  call.terminal.output(
    `\nReplication, backups and settings were not checked: "${call.program} operator dr doctor" does that.\nIf you have replaced a host, add -rebuild, which removes its Raft peer.`,
  );
  const hasSite = (role: string) =>
    description.sites.some((site) => {
      const own = nodes.filter((node) => node.site === site);
      return own.every((node) => node.role === role) && own.some(({ health }) => !health?.standby);
    });
  const sets = new Set(nodes.map(({ health }) => health?.replication_dr_set_id));
  if (hasSite(PRIMARY) && hasSite(SECONDARY) && sets.size === 1) return 0;
  const advice = nodes.some(({ health }) => health?.initialized === false)
    ? ' To rebuild the empty hosts, add -rebuild: see docs/rebuild.md.'
    : '';
  throw new Failure(
    2,
    `Not all nodes are known to be working members of the DR pair that this run created.${advice}`,
  );
}

function roleOf(node: NodeHealth, clusterId: string | undefined): string {
  const { replication_dr_mode: mode, errorStatus } = node;
  if (!node.initialized) return 'not initialized';
  if (node.sealed) return 'sealed';
  if (node.cluster_id !== clusterId) return 'member of another cluster';
  if (errorStatus !== undefined && errorStatus !== SECONDARY_STATUS)
    return `not serving (health status ${errorStatus})`;
  return mode === 'primary' ? PRIMARY : mode === 'secondary' ? SECONDARY : `DR mode "${mode}"`;
}
