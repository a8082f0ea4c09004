/**
 * The tidy endpoints (auth/<mount>/tidy), their settings and their background job. They remove expired entries from two lists:
 * the access list of EC2 instances that have logged in, and the deny list of role tags.
 */

import {
  awsAuthAccessListSettings,
  awsAuthDenyListSettings,
  awsAuthTidyAccessList,
  awsAuthTidyDenyList,
} from '@holdfast/api/endpoints/aws-auth';
import { paceOf } from '../../../base/pace.ts';
import { TIDY_STARTED } from '../../../model/leases/tidy.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import { type Context, type Route, routes } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { type Entry, rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { entryRoute } from '../entry-route.ts';
import { ACCESS_LIST } from './access-list.ts';
import { DENY_LIST } from './deny-list.ts';

const field = rowsOf(awsAuthAccessListSettings[0].fields);

export const TIDY_FIELDS = {
  bufferMs: field('safety_buffer', { parse: checkedBuffer }),
  isDisabled: field('disable_periodic_tidy', { vault: SAME }),
};

export type Settings = Entry<typeof TIDY_FIELDS>;
/**
 * One of the two lists: the storage prefix of its entries, the key of its tidy settings, and how long expired entries are kept by
 * default.
 */
type List = { readonly entries: string; readonly settings: string; readonly defaultBufferMs: number };
type SettingsEndpoint = (typeof awsAuthAccessListSettings | typeof awsAuthDenyListSettings)[number];
type TidyCall = Context<(typeof awsAuthTidyAccessList)[0]>;

const HOUR_MS = 3_600_000;
const ENTRIES_PER_STEP_MAX = 200;

export const ACCESS_TIDY: List = {
  entries: ACCESS_LIST,
  settings: 'config/tidy/identity-accesslist',
  defaultBufferMs: 72 * HOUR_MS,
};
export const DENY_TIDY: List = {
  entries: DENY_LIST,
  settings: 'config/tidy/roletag-denylist',
  defaultBufferMs: 180 * 24 * HOUR_MS,
};

export const tidyRoutes: readonly Route[] = [
  ...awsAuthAccessListSettings.map((endpoint) => settingsRoute(endpoint, ACCESS_TIDY)),
  ...awsAuthDenyListSettings.map((endpoint) => settingsRoute(endpoint, DENY_TIDY)),
  ...routes(awsAuthTidyAccessList, () => ({ update: tidyHandler(ACCESS_TIDY) })),
  ...routes(awsAuthTidyDenyList, () => ({ update: tidyHandler(DENY_TIDY) })),
];

export const tidyJob: BackendJob = {
  name: 'tidy of the AWS access list and deny list',
  intervalMs: HOUR_MS,
  runs: 'everywhere',
  async step(job) {
    const { instance, isWritable } = job;
    for (const list of isWritable ? [ACCESS_TIDY, DENY_TIDY] : [ACCESS_TIDY]) {
      const settings = await instance.store.read(async (tx) => settingsOf(await instance.view(tx), list));
      if (!settings.isDisabled) await sweep(job, list, settings.bufferMs);
    }
  },
};

async function settingsOf(view: ReadTx, list: List): Promise<Settings> {
  return (
    (await getJson<Settings>(view, list.settings)) ?? { bufferMs: list.defaultBufferMs, isDisabled: false }
  );
}

function settingsRoute(endpoint: SettingsEndpoint, list: List): Route {
  return entryRoute(endpoint, {
    keyOf: () => list.settings,
    shown: (settings: Settings) => shownFields(TIDY_FIELDS, settings),
    async update({ view, fields }) {
      putJson(view, list.settings, withGiven(TIDY_FIELDS, await settingsOf(view, list), { fields }));
      return NO_CONTENT;
    },
  });
}

function checkedBuffer(ms: number): number {
  checkDuration('safety_buffer', ms);
  return ms;
}

function tidyHandler(list: List) {
  return withExternalCall({
    prepare: async ({ fields }: TidyCall) => checkedBuffer(fields.safety_buffer),
    call: (bufferMs, external) => sweep(external, list, bufferMs),
    handle: async () => ({ status: 202, warnings: [TIDY_STARTED] }),
  });
}

async function sweep(
  { instance, env, signal }: Pick<ExternalContext, 'instance' | 'env' | 'signal'>,
  { entries }: List,
  bufferMs: number,
): Promise<void> {
  const pace = paceOf(env);
  const before = env.clock.now() - bufferMs;
  for (let after: string | undefined = ''; after !== undefined && !signal.aborted; await pace()) {
    const page: { after: string; limit: number } = { after, limit: ENTRIES_PER_STEP_MAX };
    const names: readonly string[] = await instance.store.read(async (tx) =>
      (await instance.view(tx)).list(entries, pageOf(page)),
    );
    if (names.length === 0) return;
    await instance.store.transact(async (tx) => {
      const view = await instance.view(tx);
      for (const name of names) {
        const entry = await getJson<{ expirationTime: number }>(view, entries + name);
        if (entry !== undefined && entry.expirationTime < before) view.delete(entries + name);
      }
    });
    after = names.at(-1);
  }
}
