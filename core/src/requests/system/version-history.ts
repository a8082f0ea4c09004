import { API_LEVEL_FIRST } from '@holdfast/api/api-level';
import { sysVersionHistory } from '@holdfast/api/endpoints/sys-status';
import { rfc3339 } from '../../base/time.ts';
import { markData } from '../../replication/link/first-use.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { type Core, type SystemHandler, systemRoute } from '../kernel/core.ts';

type Installed = {
  /** The release of this product. */
  readonly version: string;
  /** The version of Vault whose API it speaks: what every `version` field says. */
  readonly apiLevel?: string;
  readonly buildDate: string;
  /** ms since 1970. */
  readonly time: number;
};

const HISTORY_KEY = 'shared/core/version-history';

const levelOf = ({ apiLevel }: Installed): string => apiLevel ?? API_LEVEL_FIRST;

/** Records that this version runs here, and marks the data, at the start of an active node. It writes only what is missing. */
export async function recordVersion(tx: Tx, core: Pick<Core, 'config' | 'env'>): Promise<void> {
  const { version, apiLevel, buildDate } = core.config;
  await markData(core, tx);
  const history = (await getJson<Installed[]>(tx, HISTORY_KEY)) ?? [];
  if (history.some((installed) => installed.version === version && levelOf(installed) === apiLevel)) return;
  putJson(tx, HISTORY_KEY, [...history, { version, apiLevel, buildDate, time: core.env.clock.now() }]);
}

const list: SystemHandler<typeof sysVersionHistory> = async ({ tx }) => {
  const history = (await getJson<Installed[]>(tx, HISTORY_KEY)) ?? [];
  const levels = [...new Set(history.map(levelOf))];
  const info = levels.map((level, i) => {
    const releases = history.filter((installed) => levelOf(installed) === level);
    const [first] = releases;
    return [
      level,
      {
        timestamp_installed: rfc3339(first?.time ?? 0),
        build_date: first?.buildDate ?? '',
        previous_version: levels[i - 1] ?? null,
        releases: releases.map(({ version }) => version),
      },
    ];
  });
  return { data: { keys: levels, key_info: Object.fromEntries(info) } };
};

export const versionHistoryRoute = systemRoute(sysVersionHistory, { list });
