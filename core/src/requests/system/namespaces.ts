/** sys/namespaces and sys/namespaces/<name>. */

import { sysNamespace, sysNamespaces } from '@holdfast/api/endpoints/sys-namespaces';
import { namespacePath, relativeTo } from '../../base/namespace.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest, notFound, Refusal } from '../../base/refusal.ts';
import type { SecretLease } from '../../model/leases/lease.ts';
import { withSubject } from '../../model/logical/context.ts';
import { parseCustomMetadata } from '../../model/logical/custom-metadata.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { EMPTY_SCAN, SCAN_NAMES_MAX } from '../../model/logical/page.ts';
import { isReset } from '../../model/logical/patch.ts';
import { isScan, type Json, NO_CONTENT, type Response, warned } from '../../model/logical/request.ts';
import { scanAccess } from '../../model/logical/scan-access.ts';
import { holdsNamespace } from '../../model/mounts/builtin.ts';
import { quoted } from '../../model/mounts/mount-path.ts';
import { deletedInside, recordDeletion } from '../../model/mounts/recently-deleted.ts';
import { EVERY_MOUNT } from '../../model/mounts/sort-orders.ts';
import { mountsAfter } from '../../model/mounts/table.ts';
import { checkNamespaceName } from '../../model/namespaces/names.ts';
import {
  childNames,
  childNamespace,
  type NamespaceEntry,
  nameOf,
  namespaceById,
  storeNamespace,
} from '../../model/namespaces/registry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { type SystemContext, systemRoute, withSystemExternalCall } from '../kernel/core.ts';
import { serial } from '../kernel/matrix/serial.ts';
import { mountDeps } from '../kernel/mounts/deps.ts';
import { deletionStep } from '../kernel/namespaces/deletion.ts';
import { awaitedOfMount, revokeAwaited } from './leases/awaited.ts';
import { createNamespace, newNamespace } from './namespaces/create.ts';
import { namespaceAt, subjectOfNamespace } from './namespaces/given.ts';

type Call = SystemContext<typeof sysNamespace>;

const UNKNOWN = 'The namespace does not exist, so nothing was deleted';
const STILL_DELETING = 'The namespace no longer serves requests. Its deletion continues in the background';
/** A caller waits for the secrets of at most this many mounts, and for AWAITED_STEPS_MAX steps of the deletion. */
const AWAITED_MOUNTS_MAX = 20;
const AWAITED_STEPS_MAX = 100;

function shown({ id, path, customMetadata, lock }: NamespaceEntry): Json {
  return { id, path, custom_metadata: customMetadata, locked: lock !== undefined };
}

function nameIn({ fields }: Call): string {
  const name = fields.path.replace(/^\/+/, '');
  checkNamespaceName(name);
  return name;
}

async function list(call: SystemContext): Promise<Response> {
  const { tx, env, request } = call;
  const access = isScan(request) ? scanAccess(call) : undefined;
  const pace = paceOf(env);
  const info = new Map<string, Json>();
  const parents = [tx.namespace];
  for (const parent of parents) {
    const folder = `${relativeTo(tx.namespace, namespacePath(parent))}sys/namespaces/`;
    if (access?.showsFolder(folder) === false) continue;
    for (const name of await childNames(tx, parent)) {
      if (access?.showsItem(folder + name) === false) continue;
      const child = await childNamespace(tx, parent, name);
      if (child && !child.isDeleting && (await holdsNamespace(tx, child))) {
        info.set(relativeTo(tx.namespace, child.path), shown(child));
        if (isScan(request) && parents.push(child) > SCAN_NAMES_MAX + 1)
          throw badRequest(`a scan returns at most ${SCAN_NAMES_MAX} namespaces: scan each child instead`);
      }
      await pace();
    }
  }
  if (isScan(request) && info.size === 0) return EMPTY_SCAN;
  return { data: { keys: [...info.keys()].sort(), key_info: Object.fromEntries(info) } };
}

async function read({ tx, fields }: Call): Promise<Response> {
  const entry = await namespaceAt(tx, fields.path);
  if (entry === undefined || entry.id === tx.namespace?.id) throw notFound();
  return { data: shown(entry) };
}

async function update(call: Call): Promise<Response> {
  const { tx, core, fields } = call;
  const name = nameIn(call);
  const customMetadata = parseCustomMetadata(fields.custom_metadata ?? {}, true);
  const present = await childNamespace(tx, tx.namespace, name);
  if (present?.isDeleting)
    throw new Refusal(409, `the namespace ${quoted(present.path)} is still being deleted; try again`);
  if (present !== undefined) {
    const entry = fields.custom_metadata === undefined ? present : { ...present, customMetadata };
    storeNamespace(tx, entry);
    return { data: shown(entry) };
  }
  const entry = { ...(await newNamespace(tx, core.env, name)), customMetadata };
  await createNamespace(tx, core, entry);
  return { data: shown(entry) };
}

async function patch(call: Call): Promise<Response> {
  const { tx, fields, request } = call;
  const present = await namespaceAt(tx, nameIn(call));
  if (present === undefined) throw notFound();
  const before = isReset(request, 'custom_metadata') ? {} : present.customMetadata;
  const customMetadata = parseCustomMetadata({ ...before, ...fields.custom_metadata }, true);
  const entry = { ...present, customMetadata };
  storeNamespace(tx, entry);
  return { data: shown(entry) };
}

/** Throws Refusal 400 if the namespace has children that are not being deleted. */
async function mustBeLeaf(tx: ReadTx, entry: NamespaceEntry): Promise<void> {
  for (const name of await childNames(tx, entry)) {
    if (!(await childNamespace(tx, entry, name))?.isDeleting)
      throw badRequest(`cannot delete namespace (${quoted(entry.path)}) containing child namespaces`);
  }
}

async function prepareDeletion(call: Call) {
  const { tx, core } = call;
  const entry = await childNamespace(tx, tx.namespace, nameIn(call));
  const secrets: SecretLease[] = [];
  if (entry === undefined) return { core, secrets, id: undefined };
  await mustBeLeaf(tx, entry);
  for (const mount of await mountsAfter(
    inNamespace(tx, entry),
    'mounts',
    EVERY_MOUNT,
    '',
    AWAITED_MOUNTS_MAX,
  ))
    secrets.push(...(await awaitedOfMount(tx, mount)));
  return { core, secrets, id: entry.id };
}

/** Deletes a namespace. It is marked first, so that nothing new is issued meanwhile. */
async function runDeletion(
  deletion: Awaited<ReturnType<typeof prepareDeletion>>,
  external: ExternalContext,
): Promise<Response> {
  const { core, id } = deletion;
  if (id === undefined) return warned([UNKNOWN]);
  await external.writeAll(async (tx) => {
    const entry = await namespaceById(tx, id);
    if (entry === undefined) return;
    await mustBeLeaf(tx, entry);
    storeNamespace(tx, { ...entry, isDeleting: true });
    if (entry.isDeleting) return;
    const parent = inNamespace(tx, await namespaceById(tx, entry.parentId));
    await recordDeletion(parent, {
      path: `${nameOf(entry)}/`,
      type: 'namespace',
      time: core.env.clock.now(),
      afterIndex: core.barrier.ledger.head().index,
      ...(entry.lock && { locked: { id: entry.originId ?? entry.id, lock: entry.lock } }),
      inside: await deletedInside(tx, entry, paceOf(core.env)),
    });
  });
  await revokeAwaited(deletion, external, async () => 'stop');
  for (let steps = 0; steps < AWAITED_STEPS_MAX && !external.signal.aborted; steps++) {
    const result = await external.writeAll((tx) => deletionStep(tx, mountDeps(core), id));
    if (result === 'done') return NO_CONTENT;
    if (result === 'waits') break;
  }
  return { status: 200, warnings: [STILL_DELETING] };
}

const remove = withSystemExternalCall({
  prepare: prepareDeletion,
  call: runDeletion,
  handle: async (_context, response: Response) => response,
});

export const namespacesRoute = systemRoute(sysNamespaces, { list });
export const namespaceRoute = withSubject(
  systemRoute(sysNamespace, { read, update: serial(update), patch, delete: remove }),
  subjectOfNamespace,
);
