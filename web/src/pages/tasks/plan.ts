/**
 * The plan of a guided task: a list of API writes (actions). Before it runs, a survey checks which of their targets already
 * exist. Those are either kept, or replaced after the user has agreed. What an earlier attempt of the same task created never
 * blocks a retry.
 */
import { sysAuthMount } from '@holdfast/api/endpoints/sys-auth';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysMount } from '@holdfast/api/endpoints/sys-mounts';
import { type ApiResponse, call, type Json } from '../../api/call.ts';
import { hasStatus } from '../../api/server-error.ts';
import { type Mount, parseMounts } from '../secrets/mounts.ts';

export type Mounts = { readonly secret: readonly Mount[]; readonly auth: readonly Mount[] };

/** `unknown`: the token may not read it. */
export type Presence = 'absent' | 'present' | 'unknown';

export type Action = {
  /** The API path, which also identifies the action. */
  readonly path: string;
  readonly title: string;
  /** What the action sets up. It does not apply if the existing item is kept. */
  readonly detail?: string;
  /** The page of what it creates. */
  readonly to?: string;
  /** Absent for an action that always runs. */
  readonly existing?: {
    readonly find: (mounts: Mounts) => Promise<Presence>;
    /** The consequence of replacing it. Without this, what exists is kept. */
    readonly replacing?: string;
  };
  readonly run: () => Promise<unknown>;
};

/** Its last action gives the result. */
export type Plan<Result> = readonly [...Action[], Action & { readonly run: () => Promise<Result> }];

/** Whether the target of each action exists, by the action's path. */
export type Survey = ReadonlyMap<string, Presence>;

export type Effect = 'create' | 'keep' | 'replace';

export function mountsOf({ data }: ApiResponse): Mounts {
  return { secret: parseMounts(data['secret']), auth: parseMounts(data['auth']) };
}

export function mountAt(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.find((mount) => mount.path === `${path}/`);
}

/** Checks which of the actions' targets already exist. */
export async function survey(actions: readonly Action[]): Promise<Survey> {
  const mounts = mountsOf(await call(sysInternalUiMounts, 'read'));
  const found = actions.map(
    async ({ path, existing }) => [path, (await existing?.find(mounts)) ?? 'absent'] as const,
  );
  return new Map(await Promise.all(found));
}

/** Returns what an action would do. `isOwn` means that an earlier attempt of this task wrote the item. */
export function effectOf({ existing }: Action, presence: Presence, isOwn: boolean): Effect {
  if (presence === 'absent') return 'create';
  if (existing?.replacing === undefined) return 'keep';
  return isOwn ? 'create' : 'replace';
}

/**
 * Derives from a read whether an item exists. `counts` decides that from the response data. By default any successful response
 * means that it exists.
 */
export async function presenceOf(
  reading: Promise<ApiResponse>,
  counts: (data: Json) => boolean = () => true,
): Promise<Presence> {
  try {
    return counts((await reading).data) ? 'present' : 'absent';
  } catch (error) {
    if (hasStatus(error, 404)) return 'absent';
    if (hasStatus(error, 403)) return 'unknown';
    throw error;
  }
}

/** Wraps `find` so that an item is absent if its mount is not enabled yet. */
export function inMount(kind: keyof Mounts, path: string, find: () => Promise<Presence>) {
  return async (mounts: Mounts): Promise<Presence> =>
    mountAt(mounts[kind], path) === undefined ? 'absent' : find();
}

/** The action that enables a secrets engine or an auth method, unless it exists. */
export function mounting(
  kind: keyof Mounts,
  path: string,
  settings: Json,
  words: Pick<Action, 'title' | 'detail' | 'to'>,
): Action {
  return {
    ...words,
    path: `sys/${kind === 'auth' ? 'auth' : 'mounts'}/${path}`,
    existing: { find: inMount(kind, path, async () => 'present') },
    run: () => call(kind === 'auth' ? sysAuthMount : sysMount, 'update', { path, ...settings }),
  };
}
