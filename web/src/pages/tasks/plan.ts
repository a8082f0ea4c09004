/**
 * The plan of a task: a list of actions. A plan is surveyed before it runs: what exists is either kept, or replaced after the
 * user has agreed. What an earlier attempt created is the task's own, so it never blocks a retry.
 */
import { sysAuthMount } from '@holdfast/api/endpoints/sys-auth';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysMount } from '@holdfast/api/endpoints/sys-mounts';
import { type ApiResponse, call, type Json } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { type Mount, parseMounts } from '../secrets/mounts.ts';

export type Mounts = { readonly secret: readonly Mount[]; readonly auth: readonly Mount[] };

/** `unknown`: the token may not read it. */
export type Presence = 'absent' | 'present' | 'unknown';

export type Action = {
  /** The API path, which also identifies the action. */
  readonly path: string;
  readonly title: string;
  /** What it sets up; true only if it runs. */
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

/** By the paths of actions. */
export type Survey = ReadonlyMap<string, Presence>;

export type Effect = 'create' | 'keep' | 'replace';

export function mountsOf({ data }: ApiResponse): Mounts {
  return { secret: parseMounts(data['secret']), auth: parseMounts(data['auth']) };
}

export function mountAt(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.find((mount) => mount.path === `${path}/`);
}

export async function survey(actions: readonly Action[]): Promise<Survey> {
  const mounts = mountsOf(await call(sysInternalUiMounts, 'read'));
  const found = actions.map(
    async ({ path, existing }) => [path, (await existing?.find(mounts)) ?? 'absent'] as const,
  );
  return new Map(await Promise.all(found));
}

/** @param isOwn an earlier attempt has written it. */
export function effectOf({ existing }: Action, presence: Presence, isOwn: boolean): Effect {
  if (presence === 'absent') return 'create';
  if (existing?.replacing === undefined) return 'keep';
  return isOwn ? 'create' : 'replace';
}

/** @param counts whether a response shows that the item exists; by default any response does. */
export async function presenceOf(
  reading: Promise<ApiResponse>,
  counts: (data: Json) => boolean = () => true,
): Promise<Presence> {
  try {
    return counts((await reading).data) ? 'present' : 'absent';
  } catch (error) {
    if (error instanceof ServerError && error.status === 404) return 'absent';
    if (error instanceof ServerError && error.status === 403) return 'unknown';
    throw error;
  }
}

/** A mount that is still to be enabled holds nothing. */
export function inMount(kind: keyof Mounts, path: string, find: () => Promise<Presence>) {
  return async (mounts: Mounts): Promise<Presence> =>
    mountAt(mounts[kind], path) === undefined ? 'absent' : find();
}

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
