/**
 * Readiness checks of whether the Holdfast release on each cluster supports the mount types and storage formats in use. A
 * secondary replicates entries that it cannot read, so without these checks the problem would appear only after a promotion.
 * Readiness can be read without a token, so the checks name mount types and never paths.
 */

import type { Check } from '@holdfast/api/failover';
import { MOUNT_TABLES } from '../../../model/mounts/part-search.ts';
import { itemsAfter, smallTable } from '../../../model/mounts/stored-table.ts';
import { type MountTable, mountByUuid } from '../../../model/mounts/table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import { isPrimaryReachable, SILENT_MS_MAX, servingFacts } from '../../dr/facts/serving.ts';
import { ABILITIES, type Abilities, buildOf } from '../../link/program.ts';
import type { ReplicationConfig } from '../../skeleton/deps.ts';
import { utc } from '../../skeleton/words.ts';
import { go, stop, warn } from './check.ts';
import { CENSUS_FORMAT, type FormatCensus } from './format-census.ts';

type PeerVersion = {
  readonly role: 'primary' | 'secondary';
  readonly id: string;
  readonly software: string;
  readonly apiLevel?: string | undefined;
  /** The last contact, if it is unreachable now. */
  readonly unreachableSince: string | undefined;
};

type InUse = { readonly types: readonly string[]; readonly pagedTable: boolean };

const UPGRADE = 'Finish the upgrade: first the secondaries, then the primary.';
/** The most entries whose mount type is looked up for the message. */
const EXAMPLES_MAX = 20;

/** One check for each secondary that has connected to this primary. */
export async function secondaryVersionChecks(
  dr: DrContext,
  formats: FormatCensus,
): Promise<readonly Check[]> {
  const { barrier, config } = dr.deps;
  const { now, monotonic } = servingFacts(dr);
  const mine = buildOf(config);
  const checks: Check[] = [];
  for (const { id, software, apiLevel, abilities, connected, lastHeardMonotonic } of dr.state.sessions()) {
    const silentMs = monotonic - lastHeardMonotonic;
    const unreachableSince = connected && silentMs <= SILENT_MS_MAX ? undefined : utc(now - silentMs, now);
    const other: PeerVersion = { role: 'secondary', id, software, apiLevel, unreachableSince };
    const census = abilities.format < CENSUS_FORMAT ? await formats.result() : undefined;
    const gaps = await barrier.read(async (tx) => [
      ...unsupportedFeatures(abilities, await inUse(tx)),
      ...(await formatGap(tx, census?.keys ?? [])),
    ]);
    if (gaps.length > 0) {
      const reason = `${describePeerVersion(other)}, which cannot serve ${gaps.join('; ')}. After a promotion those requests would fail.`;
      checks.push(stop('version', id, reason, `Upgrade the secondary to ${mine}. It has all the data.`));
    } else if (census === undefined) checks.push(compareVersionsCheck(config, other));
    else {
      const use = census.complete
        ? 'No entry is in that format now'
        : 'Whether an entry is in that format is not known yet';
      const reason = `${describePeerVersion(other)}, and this cluster runs ${mine}. It cannot read format ${CENSUS_FORMAT}. ${use}.`;
      checks.push(warn('version', id, reason, UPGRADE));
    }
  }
  return checks;
}

/** Checks a secondary's own version. `readable` is false during a partial sync and during the initial sync. */
export async function ownVersionCheck(dr: DrContext, readable: boolean): Promise<Check> {
  const { barrier, config } = dr.deps;
  const used = readable ? await barrier.read(inUse).catch(() => undefined) : undefined;
  const facts = servingFacts(dr);
  const { contact, primaryAbilities, primaryApiLevel: apiLevel } = facts.view;
  const mine = buildOf(config);
  const gaps = used === undefined ? [] : unsupportedFeatures(ABILITIES, used);
  if (gaps.length > 0) {
    const reason = `This cluster runs ${mine}, which cannot serve ${gaps.join('; ')}. After a promotion those requests would fail.`;
    return stop('version', '', reason, 'Upgrade this cluster. It has all the data.');
  }
  if (contact?.software === undefined) return go('version', '', `This cluster runs ${mine}.`);
  const unreachableSince = isPrimaryReachable(facts) ? undefined : utc(contact.time, facts.now);
  const check = compareVersionsCheck(config, {
    role: 'primary',
    id: '',
    software: contact.software,
    apiLevel,
    unreachableSince,
  });
  if (primaryAbilities === undefined) return check;
  const theirs = used === undefined ? [] : unsupportedFeatures(primaryAbilities, used);
  const more = [
    ...(theirs.length === 0 ? [] : [`The primary cannot serve ${theirs.join('; ')}.`]),
    ...(primaryAbilities.format > ABILITIES.format
      ? [
          `The primary may store entries in format ${primaryAbilities.format}, which this cluster cannot read: see its readiness.`,
        ]
      : []),
  ];
  return more.length === 0 ? check : warn('version', '', [check.reason, ...more].join(' '), UPGRADE);
}

function describePeerVersion({ role, software, unreachableSince }: PeerVersion): string {
  return unreachableSince === undefined
    ? `The ${role} runs ${software}`
    : `At the last contact, ${unreachableSince}, the ${role} ran ${software}`;
}

function compareVersionsCheck(config: ReplicationConfig, other: PeerVersion): Check {
  const mine = buildOf(config);
  const both = `${describePeerVersion(other)}, and this cluster runs ${mine}.`;
  if (other.software !== mine) return warn('version', other.id, both, UPGRADE);
  if (other.apiLevel !== undefined && other.apiLevel !== config.apiLevel) {
    const reason = `The ${other.role} reported the Vault API level ${other.apiLevel}, and this cluster reports ${config.apiLevel}. A failover would change the fields that Terraform sends.`;
    return warn('version', other.id, reason, 'Set the same vault_api_level on all nodes of both clusters.');
  }
  return go('version', other.id, other.unreachableSince === undefined ? `Both clusters run ${mine}.` : both);
}

function unsupportedFeatures({ format, types }: Abilities, used: InUse): readonly string[] {
  const lacking = used.types.filter((type) => !types.includes(type));
  return [
    ...(lacking.length === 0 ? [] : [`the mounts of type ${lacking.join(', ')}`]),
    ...(used.pagedTable && format < 2 ? ['a mount table of this size (format 2)'] : []),
  ];
}

/** Lists what is in use. It skips from type to type in the index by type, so the cost does not grow with the number of mounts. */
async function inUse(tx: ReadTx): Promise<InUse> {
  const types = new Set<string>();
  let pagedTable = false;
  for (const table of MOUNT_TABLES) {
    pagedTable ||= (await smallTable(tx, table)) === undefined;
    for (const local of [false, true]) {
      for (let after = 'type:'; ;) {
        const [next] = await itemsAfter(tx, { table, local }, 'type', after);
        const [order, type] = next?.[0].split(':') ?? [];
        if (order !== 'type' || type === undefined) break;
        types.add(typeName(table, type));
        // The semicolon follows the colon, so this key sorts after all mounts of the type.
        after = `type:${type};`;
      }
    }
  }
  return { types: [...types].sort(), pagedTable };
}

function typeName(table: MountTable, type: string): string {
  return table === 'auth' ? `auth/${type}` : type;
}

async function formatGap(tx: ReadTx, keys: readonly string[]): Promise<readonly string[]> {
  if (keys.length === 0) return [];
  const owners = new Set<string>();
  for (const key of keys.slice(0, EXAMPLES_MAX)) {
    const [, area = '', id = ''] = key.split('/');
    const table = area === 'auth' ? 'auth' : 'mounts';
    const mount =
      (await mountByUuid(tx, { table, local: false }, id)) ??
      (await mountByUuid(tx, { table, local: true }, id));
    owners.add(mount === undefined ? (area === 'core' ? id : area) : typeName(table, mount.type));
  }
  return [`the entries in format ${CENSUS_FORMAT}, such as those of ${[...owners].sort().join(', ')}`];
}
