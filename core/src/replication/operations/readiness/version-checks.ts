/**
 * Readiness checks of whether the Holdfast release on each cluster supports the mount types in use. A
 * secondary replicates entries that it cannot read, so without these checks the problem would appear only after a promotion.
 * Readiness can be read without a token, so the checks name mount types and never paths.
 */

import { VERSION } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { MOUNT_TABLES } from '../../../model/mounts/part-search.ts';
import { itemsAfter } from '../../../model/mounts/stored-table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import { isPrimaryReachable, SILENT_MS_MAX, servingFacts } from '../../dr/facts/serving.ts';
import { ABILITIES, type Abilities, buildOf } from '../../link/program.ts';
import type { ReplicationConfig } from '../../skeleton/deps.ts';
import { utc } from '../../skeleton/words.ts';

type PeerVersion = {
  readonly role: 'primary' | 'secondary';
  readonly id: string;
  readonly software: string;
  readonly apiLevel?: string | undefined;
  /** The last contact, if it is unreachable now. */
  readonly unreachableSince: string | undefined;
};

const UPGRADE = 'Finish the upgrade: first the secondaries, then the primary.';

/** One check for each secondary that has connected to this primary. */
export async function secondaryVersionChecks(dr: DrContext): Promise<readonly Check[]> {
  const { barrier, config } = dr.deps;
  const { now, monotonic } = servingFacts(dr);
  const mine = buildOf(config);
  const checks: Check[] = [];
  for (const { id, software, apiLevel, abilities, connected, lastHeardMonotonic } of dr.state.sessions()) {
    const silentMs = monotonic - lastHeardMonotonic;
    const unreachableSince = connected && silentMs <= SILENT_MS_MAX ? undefined : utc(now - silentMs, now);
    const other: PeerVersion = { role: 'secondary', id, software, apiLevel, unreachableSince };
    const gap = unservedMounts(abilities, await barrier.read(typesInUse));
    if (gap === undefined) checks.push(compareVersionsCheck(config, other));
    else {
      const reason = `${describePeerVersion(other)}, which cannot serve ${gap}. After a promotion those requests would fail.`;
      checks.push(VERSION.of(id).stop(reason, `Upgrade the secondary to ${mine}. It has all the data.`));
    }
  }
  return checks;
}

/** Checks a secondary's own version. `readable` is false during a partial sync and during the initial sync. */
export async function ownVersionCheck(dr: DrContext, readable: boolean): Promise<Check> {
  const { barrier, config } = dr.deps;
  const used = readable ? await barrier.read(typesInUse).catch(() => []) : [];
  const facts = servingFacts(dr);
  const { contact, primaryAbilities, primaryApiLevel: apiLevel } = facts.view;
  const mine = buildOf(config);
  const gap = unservedMounts(ABILITIES, used);
  if (gap !== undefined) {
    const reason = `This cluster runs ${mine}, which cannot serve ${gap}. After a promotion those requests would fail.`;
    return VERSION.stop(reason, 'Upgrade this cluster. It has all the data.');
  }
  if (contact?.software === undefined) return VERSION.go(`This cluster runs ${mine}.`);
  const unreachableSince = isPrimaryReachable(facts) ? undefined : utc(contact.time, facts.now);
  const check = compareVersionsCheck(config, {
    role: 'primary',
    id: '',
    software: contact.software,
    apiLevel,
    unreachableSince,
  });
  if (primaryAbilities === undefined) return check;
  const theirs = unservedMounts(primaryAbilities, used);
  const more = [
    ...(theirs === undefined ? [] : [`The primary cannot serve ${theirs}.`]),
    ...(primaryAbilities.format > ABILITIES.format
      ? [
          `The primary may store entries in format ${primaryAbilities.format}, which this cluster cannot read: see its readiness.`,
        ]
      : []),
  ];
  return more.length === 0 ? check : VERSION.warn([check.reason, ...more].join(' '), UPGRADE);
}

function describePeerVersion({ role, software, unreachableSince }: PeerVersion): string {
  return unreachableSince === undefined
    ? `The ${role} runs ${software}`
    : `At the last contact, ${unreachableSince}, the ${role} ran ${software}`;
}

function compareVersionsCheck(config: ReplicationConfig, other: PeerVersion): Check {
  const mine = buildOf(config);
  const both = `${describePeerVersion(other)}, and this cluster runs ${mine}.`;
  if (other.software !== mine) return VERSION.of(other.id).warn(both, UPGRADE);
  if (other.apiLevel !== undefined && other.apiLevel !== config.apiLevel) {
    const reason = `The ${other.role} reported the Vault API level ${other.apiLevel}, and this cluster reports ${config.apiLevel}. A failover would change the fields that Terraform sends.`;
    return VERSION.of(other.id).warn(reason, 'Set the same vault_api_level on all nodes of both clusters.');
  }
  return VERSION.of(other.id).go(other.unreachableSince === undefined ? `Both clusters run ${mine}.` : both);
}

function unservedMounts({ types }: Abilities, used: readonly string[]): string | undefined {
  const lacking = used.filter((type) => !types.includes(type));
  return lacking.length === 0 ? undefined : `the mounts of type ${lacking.join(', ')}`;
}

/** Lists the mount types. It skips from type to type in the index by type, so the cost does not grow with the number of mounts. */
async function typesInUse(tx: ReadTx): Promise<readonly string[]> {
  const types = new Set<string>();
  for (const table of MOUNT_TABLES) {
    for (const local of [false, true]) {
      for (let after = 'type:'; ;) {
        const [next] = await itemsAfter(tx, { table, local }, 'type', after);
        const [order, type] = next?.[0].split(':') ?? [];
        if (order !== 'type' || type === undefined) break;
        types.add(table === 'auth' ? `auth/${type}` : type);
        // The semicolon follows the colon, so this key sorts after all mounts of the type.
        after = `type:${type};`;
      }
    }
  }
  return [...types].sort();
}
