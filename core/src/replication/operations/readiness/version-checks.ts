/**
 * Readiness checks of whether the Holdfast release on each cluster supports the mount types in use. A
 * secondary replicates entries that it cannot read, so without these checks the problem would appear only after a promotion.
 * Readiness can be read without a token, so the checks name mount types and never paths.
 */

import { passed, VERSION } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { MOUNT_TABLES } from '../../../model/mounts/part-search.ts';
import { itemsAfter } from '../../../model/mounts/stored-table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import { isPrimaryReachable, SILENT_MS_MAX, servingFacts } from '../../dr/facts/serving.ts';
import { ABILITIES, type Abilities, buildOf } from '../../link/program.ts';
import type { ReplicationConfig } from '../../skeleton/deps.ts';
import { utc } from '../../skeleton/words.ts';
import type { PeerVersion } from '../findings/replication.ts';
import { finding } from '../findings/table.ts';

/** One check for each secondary that has connected to this primary. */
export async function secondaryVersionChecks(dr: DrContext): Promise<readonly Check[]> {
  const { barrier, config } = dr.deps;
  const { now, monotonic } = servingFacts(dr);
  const version = buildOf(config);
  const checks: Check[] = [];
  for (const { id, software, apiLevel, abilities, connected, lastHeardMonotonic } of dr.state.sessions()) {
    const silentMs = monotonic - lastHeardMonotonic;
    const unreachableSince = connected && silentMs <= SILENT_MS_MAX ? undefined : utc(now - silentMs, now);
    const peer: PeerVersion = { role: 'secondary', id, software, apiLevel, unreachableSince };
    const types = unservedTypes(abilities, await barrier.read(typesInUse));
    checks.push(
      types.length > 0
        ? finding('secondary-too-old', { peer, version, types })
        : compareVersionsCheck(config, peer),
    );
  }
  return checks;
}

/** Checks a secondary's own version. `readable` is false during a partial sync and during the initial sync. */
export async function ownVersionCheck(dr: DrContext, readable: boolean): Promise<Check> {
  const { barrier, config } = dr.deps;
  const used = readable ? await barrier.read(typesInUse).catch(() => []) : [];
  const facts = servingFacts(dr);
  const { contact, primaryAbilities, primaryApiLevel: apiLevel } = facts.view;
  const version = buildOf(config);
  const lacking = unservedTypes(ABILITIES, used);
  if (lacking.length > 0) return finding('too-old', { version, types: lacking });
  if (contact?.software === undefined) return VERSION.go(`This cluster runs ${version}.`);
  const unreachableSince = isPrimaryReachable(facts) ? undefined : utc(contact.time, facts.now);
  const compared = compareVersionsCheck(config, {
    role: 'primary',
    id: '',
    software: contact.software,
    apiLevel,
    unreachableSince,
  });
  if (primaryAbilities === undefined) return compared;
  const types = unservedTypes(primaryAbilities, used);
  const format = primaryAbilities.format > ABILITIES.format ? primaryAbilities.format : undefined;
  return types.length === 0 && format === undefined
    ? compared
    : finding('abilities-differ', { compared, types, format });
}

function compareVersionsCheck(config: ReplicationConfig, peer: PeerVersion): Check {
  const version = buildOf(config);
  const both = finding('versions-differ', { peer, version });
  if (peer.software !== version) return both;
  if (peer.apiLevel !== undefined && peer.apiLevel !== config.apiLevel)
    return finding('api-levels-differ', { peer, apiLevel: config.apiLevel });
  return peer.unreachableSince === undefined
    ? VERSION.of(peer.id).go(`Both clusters run ${version}.`)
    : passed(both);
}

function unservedTypes({ types }: Abilities, used: readonly string[]): readonly string[] {
  return used.filter((type) => !types.includes(type));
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
