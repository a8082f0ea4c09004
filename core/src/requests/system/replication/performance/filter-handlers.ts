/**
 * The handlers of `paths-filter` and `mount-filter`, which differ only in their names for the two modes. A filter selects the
 * mounts that the primary replicates to one performance secondary.
 */

import type { sysReplicationPerformancePrimaryPathsFilter } from '@holdfast/api/endpoints/sys-replication-performance';
import type { ShownFilter } from '@holdfast/api/paths-filter';
import { badRequest } from '../../../../base/refusal.ts';
import { rfc3339 } from '../../../../base/time.ts';
import { type Response, warned } from '../../../../model/logical/request.ts';
import { openFilter } from '../../../../model/mounts/merged-filters.ts';
import { quoted } from '../../../../model/mounts/mount-path.ts';
import {
  allFilters,
  type FilterRule,
  findFilter,
  type PathsFilter,
} from '../../../../model/mounts/paths-filter.ts';
import { checkSecondaryId } from '../../../../replication/link/enroll/registry.ts';
import { changeFilter } from '../../../../replication/performance/filters/filters.ts';
import { unreplicatedWarning } from '../../../../replication/performance/primary/dr-durability.ts';
import { PERFORMANCE_TEXT } from '../../../../replication/performance/texts.ts';
import type { Core, SystemContext, SystemHandler } from '../../../kernel/core.ts';

type FilterEndpoint = (typeof sysReplicationPerformancePrimaryPathsFilter)[number];
type Call = SystemContext<FilterEndpoint>;
type ModeNames = Readonly<Record<FilterRule['mode'], string>>;

const MODES: ReadonlyMap<string, FilterRule['mode']> = new Map([
  ['allow', 'allow'],
  ['whitelist', 'allow'],
  ['deny', 'deny'],
  ['blacklist', 'deny'],
]);

export function filterHandlers(
  names: ModeNames,
): Record<keyof FilterEndpoint['operations'], SystemHandler<FilterEndpoint>> {
  return {
    async read({ core, tx, fields }) {
      checkFilterRequest(core, fields.id);
      const filter = (await findFilter(tx, fields.id)) ?? openFilter(fields.id);
      const why = filter.undecided?.pause ? PERFORMANCE_TEXT.linkPaused : PERFORMANCE_TEXT.filterUndecided;
      const warnings = [`${why(fields.id)} ${PERFORMANCE_TEXT.decideFilter}`];
      return { data: filterJson(filter, names), topLevel: true, ...(filter.undecided && { warnings }) };
    },
    async update(call) {
      const { mode: given = '', paths = [] } = call.fields;
      const mode = MODES.get(given.trim().toLowerCase() || 'allow');
      if (mode === undefined) throw badRequest(`mode must be "${names.allow}" or "${names.deny}"`);
      return change(call, { mode, paths });
    },
    delete: (call) => change(call),
  };
}

export async function listFilters({ core, tx }: Pick<SystemContext, 'core' | 'tx'>): Promise<Response> {
  mustBePrimary(core);
  const filters = await allFilters(tx);
  const info = filters.map((filter) => [filter.id, filterJson(filter, { allow: 'allow', deny: 'deny' })]);
  return { data: { keys: filters.map(({ id }) => id), key_info: Object.fromEntries(info) } };
}

/** Throws Refusal 400 for a bad ID, and on any cluster but a performance primary. */
export function checkFilterRequest(core: Core, id: string): void {
  mustBePrimary(core);
  checkSecondaryId(id);
}

/**
 * Throws Refusal 400 unless this is the performance primary. Filter requests are never forwarded, because a secondary must not
 * lift its own filter.
 */
function mustBePrimary({ replication }: Core): void {
  if (replication.performance.mode() !== 'primary') throw badRequest(PERFORMANCE_TEXT.filtersOnPrimary);
}

/**
 * Formats a filter for a response. `undecided` is set if a failover may have lost a change of the filter. Until an operator
 * decides, the filter is narrowed or replication to that secondary is paused.
 */
function filterJson(
  { mode, paths, undecided }: FilterRule & Pick<PathsFilter, 'undecided'>,
  names: ModeNames,
): ShownFilter {
  const rule = { mode: names[mode], paths };
  if (undecided === undefined) return rule;
  return {
    ...rule,
    undecided: {
      since: rfc3339(undecided.since),
      previous: filterJson(undecided.previous, names),
      ...(undecided.pause && { paused: true }),
    },
  };
}

async function change({ core, tx, fields, request }: Call, rule?: FilterRule): Promise<Response> {
  checkFilterRequest(core, fields.id);
  // Ignoring a misspelled `paths` or `dry_run` would send mounts that must stay, or remove mounts that are in use.
  const inUrl = Object.keys(request.query);
  const ignored =
    [...Object.keys(request.body), ...inUrl].find(
      (name) => !['id', 'mode', 'paths', 'dry_run', 'undecided'].includes(name),
    ) ??
    (rule && inUrl[0]);
  if (ignored !== undefined) throw badRequest(PERFORMANCE_TEXT.filterParameter(quoted(ignored.slice(0, 64))));
  const response = await changeFilter(core, tx, {
    id: fields.id,
    dryRun: fields.dry_run,
    ...(rule && { rule }),
  });
  const warning =
    rule && !fields.dry_run && (await unreplicatedWarning(core.replication.performance.roles.deps));
  return warning ? warned([warning]) : response;
}
