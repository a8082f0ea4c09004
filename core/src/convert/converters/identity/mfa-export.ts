/**
 * Exports login MFA methods, enforcements and secrets to Vault or OpenBao (the target). The target applies an enforcement to the
 * same logins: by accessor and type in its namespace and below, and by entity and group in its own.
 */
import { METHOD_FIELDS } from '../../../backends/engines/identity/mfa/method.ts';
import { USES, type Use } from '../../../backends/engines/identity/mfa/passcode.ts';
import { toBase32 } from '../../../backends/engines/totp/base32.ts';
import { fromBase64 } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { isWithin, namespaceId, namespacePath, sameNamespace } from '../../../base/namespace.ts';
import { entityOfToken } from '../../../model/identity/entity.ts';
import { ENFORCEMENTS, type Enforcement } from '../../../model/identity/mfa/enforcements.ts';
import {
  METHODS,
  type MfaMethod,
  type NamespacedMethod,
  type TotpSettings,
  usableMethod,
} from '../../../model/identity/mfa/methods.ts';
import { getSecret, type MfaSecret, SECRETS, secretKey } from '../../../model/identity/mfa/secrets.ts';
import type { Json } from '../../../model/logical/request.ts';
import { publicType } from '../../../model/mounts/mount.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { type Decisions, decisionsOf, fieldsOf, sameNames } from '../../contract/fields.ts';
import { encodeMessage } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { MFA_ENFORCEMENTS, MFA_METHODS } from '../system/login-mfa.ts';
import { ENFORCEMENT, MFA_METHOD, TOTP_ALGORITHMS } from './messages.ts';
import { TOTP_KEYS } from './mfa-secrets.ts';
import { idInTarget } from './names-export.ts';
import { atRoot } from './policy-uses-export.ts';

/**
 * The MFA sections. They run before the entities, because a failed enforcement may leave auth mounts out. A method can be left
 * out safely: an enforcement without it only refuses more logins.
 */
export const MFA_EXPORTS: readonly ExportSection[] = [
  { keys: METHODS, path: methodPath, export: exportMethod, ifLeftOut: 'nothing' },
  { keys: ENFORCEMENTS, export: exportEnforcement, ifLeftOut: 'nothing' },
  { keys: SECRETS, skipped: 'a secret is exported with its entity' },
  { keys: USES, export: noteUse, ifLeftOut: 'nothing' },
];

const TOTP_DECISIONS: Decisions<TotpSettings> = {
  periodSeconds: 'period',
  algorithm: (name) => ({ algorithm: TOTP_ALGORITHMS.indexOf(name) }),
  digits: 'digits',
  skew: 'skew',
};

/** Writes the TOTP keys of an entity's secrets, and returns their other fields for the entity's protobuf message. */
export async function exportSecrets(item: ExportItem, entityId: string): Promise<readonly Json[]> {
  const { tx } = item;
  if (!(await item.once('has secrets', async () => (await tx.list(SECRETS, { limit: 1 })).length > 0)))
    return [];
  const account = idInTarget(item, entityId);
  const secrets: Json[] = [];
  for (const methodId of await tx.list(secretKey(entityId))) {
    const [method, stored] = [await exportedMethod(item, methodId), await getSecret(tx, entityId, methodId)];
    if (method === undefined || stored === undefined) continue;
    const key = fromBase64(stored.secret) ?? fail('one of its MFA secrets is damaged: destroy it');
    const totp = fieldsOf<MfaSecret>(stored, {
      ...TOTP_DECISIONS,
      secret: () => ({ keyBytes: key.length, issuer: method.issuer, account }),
      id: { omitted: 'it names the used passcodes' },
      creationTime: { omitted: 'for failovers' },
    });
    item.put(systemKey(item, `${TOTP_KEYS}${methodId}/${account}`), { key: toBase32(key) });
    secrets.push({ methodId, secret: { methodName: method.name, totp } });
  }
  return secrets;
}

async function exportMethod(item: ExportItem): Promise<void> {
  const method = item.json<MfaMethod>();
  const path = methodPath(method.id);
  if (!(await claim(item, 'method', method.id)))
    throw new Unconvertible(
      'a method of another namespace has its ID: create a new method, and enroll its users',
    );
  const { id, name, ...totp } = fieldsOf(method, {
    ...TOTP_DECISIONS,
    ...decisionsOf(METHOD_FIELDS),
    ...sameNames('id', 'name'),
    selfEnrollment: { omitted: 'without it, the target refuses a user who has no secret' },
  });
  if (method.selfEnrollment)
    item.report(
      'loss',
      'exported without self-enrollment, which the target lacks: users without a secret cannot log in until you generate one',
      path,
    );
  const message: Json = { type: 'totp', id, name, totp, namespace: namespaceId(item.tx.namespace) };
  item.put(systemKey(item, MFA_METHODS + method.id), encodeMessage(MFA_METHOD, message));
  item.verify(path, { except: ['enable_self_enrollment'] });
}

async function exportEnforcement(item: ExportItem): Promise<void> {
  const enforcement = item.json<Enforcement>();
  const path = `mfa/login-enforcement/${item.name}`;
  if (await item.part(path, () => writeEnforcement(item, path, enforcement))) return;
  const { accessors, types, entityIds, groupIds } = enforcement;
  const own = item.tx.namespace;
  for (const { namespace, mounts } of item.namespaces().filter((one) => isWithin(one.namespace, own))) {
    const coversAll = sameNamespace(namespace, own) && entityIds.length + groupIds.length > 0;
    for (const mount of mounts) {
      const { entry, exporter } = mount;
      if (entry.table !== 'auth' || entry.type === 'token' || exporter === undefined) continue;
      if (coversAll || accessors.includes(entry.accessor) || types.includes(publicType(entry)))
        item.leaveOutMount(
          mount,
          `its logins would need no MFA without ${namespacePath(own)}identity/${path}`,
        );
    }
  }
}

async function writeEnforcement(item: ExportItem, path: string, enforcement: Enforcement): Promise<void> {
  // A missing method would fail the login in the target, whereas here the other methods still work.
  const methodIds: string[] = [];
  for (const id of enforcement.methodIds) if (await exportedMethod(item, id)) methodIds.push(id);
  if (methodIds.length === 0)
    item.report('note', 'it has no method in the target, and refuses the logins that it covers', path);
  const entityIds = await withSuccessors(item, enforcement.entityIds);
  const id = (await claim(item, 'enforcement', enforcement.id)) ? enforcement.id : uuid(item.env.entropy);
  const message = fieldsOf(enforcement, {
    id: () => ({ id, namespace: namespaceId(item.tx.namespace) }),
    name: 'name',
    methodIds: () => ({ methodIds }),
    accessors: 'accessors',
    types: 'types',
    groupIds: (ids) => ({ groupIds: ids.map((one) => idInTarget(item, one)) }),
    entityIds: () => ({ entityIds }),
  });
  item.put(systemKey(item, MFA_ENFORCEMENTS + id), encodeMessage(ENFORCEMENT, message));
  const isSame =
    methodIds.length === enforcement.methodIds.length && entityIds.length === enforcement.entityIds.length;
  if (isSame)
    item.verify(path, {
      except: item.tx.namespace ? ['id', 'identity_group_ids', 'identity_entity_ids'] : [],
    });
}

/**
 * Adds the successors of merged entities. Here an enforcement that names a merged entity covers its successor, but the target
 * does not follow a merge.
 */
async function withSuccessors(item: ExportItem, ids: readonly string[]): Promise<readonly string[]> {
  const all = new Set(ids);
  for (const id of ids) all.add((await entityOfToken(item.tx, id))?.id ?? id);
  return [...all].map((id) => idInTarget(item, id));
}

async function noteUse(item: ExportItem): Promise<void> {
  if (item.json<Use>().spentUntil > item.now && !item.isDryRun)
    item.report(
      'warning',
      'the target does not know which passcodes were just used, and accepts each once more until it expires',
      'mfa/method/totp',
    );
}

async function exportedMethod(item: ExportItem, id: string): Promise<NamespacedMethod | undefined> {
  const method = await usableMethod(item.tx, id);
  return method && !item.isLeftOut(`/${namespacePath(method.namespace)}identity/${methodPath(id)}`)
    ? method
    : undefined;
}

/**
 * Claims an ID, and returns whether it was free. The target has one table for all namespaces, in which a second entry would
 * replace the first.
 */
async function claim(item: ExportItem, kind: 'method' | 'enforcement', id: string): Promise<boolean> {
  const taken = await (await atRoot(item)).once(`${kind} IDs`, () => new Set<string>());
  return taken.size < taken.add(id).size;
}

function methodPath(id: string): string {
  return `mfa/method/totp/${id}`;
}

function systemKey(item: ExportItem, key: string): string {
  return `/${item.namespaceOf(namespaceId(item.tx.namespace))?.prefix ?? ''}${key}`;
}

function fail(reason: string): never {
  throw new Unconvertible(reason);
}
