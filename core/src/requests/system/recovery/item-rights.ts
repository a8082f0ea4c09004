/**
 * Authorizes the recovery of one item, which must not store anything that the caller could not write directly. A policy's
 * parameter constraints apply to a request body, and a recovery has none. So an equivalent write is tried in a transaction that
 * is rolled back.
 */

import { isObject } from '@holdfast/api/values';
import { uuid } from '../../../base/ids.ts';
import { sameJson } from '../../../base/json.ts';
import { deniedByPolicy, Refusal } from '../../../base/refusal.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { RecoveryPlan } from '../../../model/logical/recovery.ts';
import type { Json, Request } from '../../../model/logical/request.ts';
import { type MountEntry, pathInNamespace } from '../../../model/mounts/mount.ts';
import { limitsParameters, type Permissions } from '../../../model/policy/permissions.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { contextOf } from '../../kernel/matrix/pass.ts';
import type { Match } from '../../kernel/routing/path-router.ts';
import { validateFields } from '../../kernel/validation/fields.ts';
import { routeAt } from '../capabilities-on.ts';
import { type Comparison, rolledBack } from './comparison.ts';
import { refuseKeyEscape } from './copy-rights.ts';
import type { ItemRecovery } from './item.ts';
import { allowsBody, type Permits } from './permits.ts';
import { admitRecovery } from './provenance.ts';

type Requester = Comparison & { readonly caller: Caller; readonly request: Request };

/** The endpoint of an item, as its caller would reach it. */
type ItemEndpoint = {
  readonly core: Core;
  readonly caller: Caller;
  readonly request: Request;
  readonly mount: MountEntry;
  readonly match: Match;
};

/** Matches the fields of a read that the server generates, and that no write sets. */
const GENERATED = /^(?:metadata|modify_index|role_id|\w+_time)$/;

/**
 * Checks the rights that an item needs beyond the capabilities `recover` and `read`, which are checked earlier. Throws Refusal
 * 403. The item is named `from` in the snapshot and `to` in the live data, so it is a copy if they differ. `planIn` plans its
 * recovery in a transaction.
 */
export async function checkItemRights(
  requester: Requester,
  permits: Permits,
  recovery: ItemRecovery,
  planIn: (tx: Tx) => Promise<RecoveryPlan>,
): Promise<void> {
  const { core, caller, live } = requester;
  const { rule, from, to, mounts } = recovery;
  // The namespace of the snapshot may have been recovered under a new ID.
  const origins = [{ ...mounts.past, namespace: mounts.now.namespace }];
  await admitRecovery(requester, { origins, destination: mounts.now, below: rule.folder + from });
  if (caller.acl.root) return;
  // The path of a plugin entry contains a version or an escaped name, so policies for its endpoint would not match.
  if (rule.kind === 'plugin' || rule.kind === 'plugin-pin')
    throw deniedByPolicy('only a root token recovers an entry or a pin of the plugin catalog');
  const mount = recovery.mounts.now;
  const { namespace } = mount;
  const pathOf = (name: string) => pathInNamespace(mount) + rule.folder + name;
  const target = await permits.ruleFor({ namespace, path: pathOf(to) });
  const match = await routeAt({ core, tx: inNamespace(live, namespace) }, pathOf(to));
  if (target === undefined || match === undefined) throw deniedByPolicy();
  const { operations, fields } = match.route.endpoint;
  if (operations.update?.access === 'sudo' && !target.capabilities.has('sudo')) throw deniedByPolicy();
  const request = { ...requester.request, namespace, path: pathOf(to), query: {}, headers: {} };
  const endpoint = { core, caller, request, mount, match };

  if (from !== to) {
    const source = await permits.ruleFor({ namespace, path: pathOf(from) });
    if (source === undefined || (rule.isKey && !source.capabilities.has('sudo'))) throw deniedByPolicy();
    if (rule.isKey) await refuseKeyEscape(requester, permits, recovery);
    else if (rule.kind !== 'secret') await requireWriteCapability(endpoint, target);
    else if ('version' in fields && limitsVersions(source) && !limitsVersions(target))
      throw deniedByPolicy('the copy has older versions, which this token may not read in the original');
  }
  if (limitsParameters(target) && !(await isWritable(endpoint, target, recovery, planIn)))
    throw deniedByPolicy('the parameter constraints on this path allow no write with the same result');
}

/**
 * Requires the right to write the new path: the copy of a role or a policy grants what its original grants, to whoever has the
 * new name.
 */
async function requireWriteCapability(endpoint: ItemEndpoint, { capabilities }: Permissions): Promise<void> {
  const { exists } = endpoint.match.route;
  const isNew =
    exists &&
    !(await rolledBack(endpoint.core, async (tx) => exists(await contextFor(endpoint, tx, 'read', {}))));
  const needed = isNew ? 'create' : 'update';
  if (!capabilities.has(needed)) throw deniedByPolicy(`a copy also needs "${needed}" on its new path`);
}

function limitsVersions({ allowedParameters: allowed, deniedParameters: denied }: Permissions): boolean {
  if (denied?.has('version') || denied?.has('*')) return true;
  return (
    allowed !== undefined && allowed.size > 0 && (allowed.get('version') ?? allowed.get('*'))?.length !== 0
  );
}

/**
 * Whether a write within the caller's parameter constraints could have the same result. False also if that cannot be shown, as
 * for a write that calls an external system.
 */
async function isWritable(
  endpoint: ItemEndpoint,
  constraints: Permissions,
  { rule, from, to }: ItemRecovery,
  planIn: (tx: Tx) => Promise<RecoveryPlan>,
): Promise<boolean> {
  const { core, match, request } = endpoint;
  const { fields, freeForm } = match.route.endpoint;
  const [present, recovered] = await rolledBack(core, async (tx) => {
    const before = await send(endpoint, tx, 'read');
    const { isSame, apply } = await planIn(tx);
    if (!isSame) await apply();
    return [before, await send(endpoint, tx, 'read')];
  });
  if (recovered === undefined) return false;
  const isAllowed = (body: Json, by = constraints) => allowsBody(by, match, request.path, body);
  if (freeForm) return isAllowed(recovered);
  const shown = Object.entries(recovered).filter(
    ([name, value]) =>
      Object.hasOwn(fields, name) &&
      name !== 'id' &&
      fields[name]?.in !== 'path' &&
      !(isEmpty(value) && isEmpty(present?.[name])),
  );
  // No write can generate the same key again, so for a key only the settings are checked: those that are required, or differ from
  // their defaults.
  const isChosen = ([name, value]: [string, unknown]) =>
    constraints.requiredParameters.includes(name) ||
    (value !== fields[name]?.default && (Boolean(value) || fields[name]?.default === true));
  if (rule.isKey) return from === to && isAllowed(Object.fromEntries(shown.filter(isChosen)));
  // Likewise, only the settings are checked for a deleted role whose write calls an external system. This does not work for a
  // configuration, because a read does not show all its fields.
  if (match.route.handlers.update?.externalSteps && rule.trialResult === undefined)
    return (
      from === to &&
      !present &&
      rule.kind.endsWith('role') &&
      isAllowed(Object.fromEntries(shown.filter(isChosen)))
    );
  // Add the fields that no read shows. A recovery never restores an old password, so a random one is used. A recovery is checked
  // against its dry run, which is equivalent to a write with `cas`.
  if ('password' in fields && present === undefined) shown.push(['password', uuid(core.env.entropy)]);
  const { metadata } = present ?? {};
  if (rule.kind === 'secret') shown.push(['options', { cas: isObject(metadata) ? metadata['version'] : 0 }]);
  const each = { ...constraints, requiredParameters: [] };
  const body = Object.fromEntries(shown.filter(([name, value]) => isAllowed({ [name]: value }, each)));
  if (!isAllowed(body)) return false;
  const written = await rolledBack(
    core,
    async (tx) => (await send(endpoint, tx, 'update', body, rule.trialResult)) && send(endpoint, tx, 'read'),
  );
  return (
    written !== undefined &&
    Object.keys({ ...recovered, ...written }).every(
      (name) =>
        name === 'id' ||
        (GENERATED.test(name) && !Object.hasOwn(fields, name)) ||
        (isEmpty(recovered[name]) && isEmpty(written[name])) ||
        sameJson(recovered[name], written[name]),
    )
  );
}

function isEmpty(value: unknown): boolean {
  return (
    value === undefined || value === null || value === '' || (Array.isArray(value) && value.length === 0)
  );
}

/**
 * Runs the item's handler, and returns the data of the response. Undefined for a refusal, and for a handler that acts outside of
 * its transaction.
 */
async function send(
  endpoint: ItemEndpoint,
  tx: Tx,
  operation: 'read' | 'update',
  body: Json = {},
  callResult?: unknown,
): Promise<Json | undefined> {
  const { handlers, endpoint: declared } = endpoint.match.route;
  const handler = handlers[operation];
  if (
    handler === undefined ||
    (handler.externalSteps && callResult === undefined) ||
    declared.operations[operation]?.outsideTransaction
  )
    return undefined;
  try {
    const { data } = await handler(await contextFor(endpoint, tx, operation, body), callResult);
    return operation === 'update' ? {} : data && JSON.parse(JSON.stringify(data));
  } catch (error) {
    if (error instanceof Refusal && error.status <= 500) return undefined;
    throw error;
  }
}

async function contextFor(
  { core, caller, request, mount, match }: ItemEndpoint,
  whole: Tx,
  operation: 'read' | 'update',
  body: Json,
) {
  const tx = inNamespace(whole, mount.namespace);
  return contextOf({
    core,
    caller,
    target: { mount, route: match.route },
    request: { ...request, operation, body },
    validated: validateFields(match.route.endpoint, operation, match.parameters, body, {}),
    tx,
    view: await core.mounts.of(mount).view(tx),
    identityChanged: undefined,
  });
}
