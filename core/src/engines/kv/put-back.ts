/**
 * Lost writes of key-value secrets. An untouched secret gets its rows back, so every version has the number that its writer
 * was told. In a conflict both clusters have given out the same numbers: the last lost value becomes a new version.
 */
import { type Bytes, text } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  copyRows,
  type LostRows,
  type Mending,
  type PutBack,
  type PutBackPlan,
  sameValue,
} from '../../logical/lost-writes.ts';
import { backendOf } from '../../mounts/table.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import { type History, isDeleted, newHistory, withDeleted, withNewVersion } from '../kv-v2/history.ts';
import {
  dropSecret,
  dropVersions,
  loadHistory,
  loadHistoryToChange,
  METADATA,
  storeHistory,
  storeVersion,
  versionKey,
} from '../kv-v2/secrets.ts';
import { loadSettings } from '../kv-v2/settings.ts';

type LostSecret = {
  readonly name: string;
  readonly action: PutBackPlan['action'];
  /** Undefined for a secret without versions, and for one that was removed whole. */
  readonly history: History | undefined;
  /** Of its current version, when that was written in the loss window. */
  readonly document: Bytes | undefined;
};

const ONLY_HISTORY =
  'the lost write changed only metadata or versions from before the failover, and the secret has changed since: repeat it with "kv metadata", "kv undelete" or "kv destroy"';

export const kvPutBack: PutBack = {
  kind: 'secret',
  pathOf(key, mount) {
    const name = nameOf(key);
    return name !== undefined && backendOf(mount) === 'kv-v2' ? `data/${name}` : name;
  },
  async plan(at, rows) {
    const lost = await lostSecret(at, rows);
    if (lost === undefined) return undefined;
    const hasVersions = rows.has(METADATA + lost.name);
    if (backendOf(at.mount) === 'kv-v1') return hasVersions ? withoutVersions(at, lost) : copyRows(at, rows);
    const copy = await copyRows(at, rows);
    // This mount may have got versions since: then an old row below a history would be taken for its first version.
    const fits = hasVersions || (await at.view.get(METADATA + lost.name)) === undefined;
    return fits && copy.state !== 'conflict' ? { ...copy, action: lost.action } : merge(at, lost);
  },
};

function nameOf(key: string): string | undefined {
  return (/^(?:v1|metadata)\/(.+)$/s.exec(key) ?? /^versions\/(.+)\/\d+$/s.exec(key))?.[1];
}

async function lostSecret(at: Mending, rows: LostRows): Promise<LostSecret | undefined> {
  const [first = ''] = rows.keys();
  const name = nameOf(first) ?? '';
  const stored = rows.get(METADATA + name);
  if (stored === undefined) {
    if (!rows.has(METADATA + name) && !rows.has(V1_PREFIX + name)) return undefined;
    const document = rows.get(V1_PREFIX + name);
    const removal = rows.has(METADATA + name) ? 'destroy' : 'delete';
    return { name, action: document === undefined ? removal : 'write', history: undefined, document };
  }
  const history: History = JSON.parse(text(stored));
  const document = rows.get(versionKey(name, history.currentVersion));
  const before = document === undefined ? await loadHistory(at, name) : undefined;
  return { name, action: actionOf(history, before, at.env.clock.now()), history, document };
}

function actionOf(lost: History, before: History | undefined, now: number): LostSecret['action'] {
  const current = lost.versions[lost.currentVersion];
  const destroys = Object.entries(lost.versions).some(
    ([number, { destroyed }]) => destroyed && before?.versions[number]?.destroyed === false,
  );
  if (destroys || current?.destroyed) return 'destroy';
  if (current !== undefined && isDeleted(current, now)) return 'delete';
  const here = before?.versions[lost.currentVersion];
  return here !== undefined && isDeleted(here, now) ? 'undelete' : 'write';
}

/** The upgrade of the mount to versions was lost too. */
async function withoutVersions(at: Mending, { name, action, document }: LostSecret): Promise<PutBackPlan> {
  const key = V1_PREFIX + name;
  const plan = await copyRows(
    { ...at, untouched: (await at.view.get(key)) === undefined },
    new Map([[key, action === 'write' ? document : undefined]]),
  );
  return { ...plan, replaces: [key] };
}

async function merge(at: Mending, lost: LostSecret): Promise<PutBackPlan> {
  const { name, action, document } = lost;
  const here = await currentDocument(at, name);
  const same =
    action === 'delete'
      ? here === undefined
      : action === 'destroy'
        ? (await loadHistory(at, name)) === undefined
        : document !== undefined && sameValue(here, document);
  return {
    action,
    state: same ? 'same' : 'conflict',
    replaces: [METADATA + name],
    apply: () => overwrite(at, lost),
  };
}

async function currentDocument(at: Mending, name: string): Promise<Bytes | undefined> {
  const history = await loadHistory(at, name);
  const current = history?.versions[history.currentVersion];
  if (history === undefined || current === undefined || isDeleted(current, at.env.clock.now()))
    return undefined;
  return (await at.view.get(versionKey(name, history.currentVersion))) ?? at.view.get(V1_PREFIX + name);
}

async function overwrite(at: Mending, { name, action, history, document }: LostSecret): Promise<void> {
  const now = at.env.clock.now();
  const here = (await loadHistoryToChange(at, name)) ?? newHistory(now);
  if (action === 'delete') return storeHistory(at, name, withDeleted(here, [here.currentVersion], now));
  if (action === 'destroy' && history === undefined) return dropSecret(at, name, here);
  if (document === undefined) throw badRequest(ONLY_HISTORY);
  const { history: next, pruned } = withNewVersion(here, await loadSettings(at.view), now);
  storeVersion(at, name, next.currentVersion, document);
  dropVersions(at, name, pruned);
  storeHistory(at, name, next);
}
