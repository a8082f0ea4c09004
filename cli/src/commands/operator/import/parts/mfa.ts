/**
 * Imports login MFA from a Vault or OpenBao server (the source): TOTP methods and enforcements with their IDs, and the secrets of
 * entities, which only its sys/raw shows. A section is the items of one kind.
 */
import type { Endpoint } from '@holdfast/api';
import {
  sysImportMfaEnforcement,
  sysImportMfaMethod,
  sysImportMfaSecret,
} from '@holdfast/api/endpoints/sys-import';
import { decode } from '@holdfast/api/protobuf';
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../../../output/tree.ts';
import { without } from '../fields.ts';
import { checkEnforcement } from '../operators.ts';
import { RawStorage } from '../raw-storage.ts';
import { type ImportContext, isExcluded, type Section } from '../section.ts';
import { depthOf, ItemFailure, type Server } from '../server.ts';
import { type Adapt, bodyOf, listedSection } from '../settings.ts';

const METHODS = 'mfa/method/totp/';
/** No server serves this path. It only names the secrets in reports and for -exclude. */
const SECRETS = 'mfa/secret/';

export function* mfa(context: ImportContext): Iterable<Section> {
  yield totpMethods(context);
  if (context.readsRaw) yield secrets(context);
  yield withIds(context, 'mfa/login-enforcement/', sysImportMfaEnforcement, (shown, name) =>
    enforcement(context, shown, name),
  );
}

function withIds(context: ImportContext, folder: string, endpoint: Endpoint, adapt: Adapt): Section {
  return listedSection(context, folder, async ({ target }, { name, path, shown }) => {
    const adapted = await adapt(without(shown, ['namespace_id', 'namespace_path']), name);
    if (adapted === undefined) return undefined;
    const content = bodyOf(context, endpoint, path, adapted);
    return { content, write: () => target.write(`sys/${endpoint.path}`, content) };
  });
}

/**
 * Returns the section of TOTP methods. A namespace also lists the methods of its ancestors, and gets a copy only of those that it
 * does not inherit here.
 */
function totpMethods(context: ImportContext): Section {
  const { target, mount } = context;
  const section = withIds(context, METHODS, sysImportMfaMethod, (shown, id) => method(context, shown, id));
  const read = (id: string) => target.read(mount + METHODS + id);
  const isInherited = (shown: TreeMap | undefined) =>
    shown !== undefined && depthOf(shown.get('namespace_path')) < depthOf(target.namespace);
  if (target.namespace === '') return section;
  return {
    ...section,
    async load(id) {
      const item = await section.load(id);
      return (
        item && { ...item, write: async (present) => isInherited(await read(id)) || item.write(present) }
      );
    },
    async present(id) {
      const shown = await read(id);
      return isInherited(shown) ? undefined : shown;
    },
  };
}

/**
 * Returns a method's settings. Without sys/raw the secrets are not imported, so self-enrollment is turned off: a password alone
 * would then be enough to log in.
 */
function method(context: ImportContext, shown: TreeMap, id: string): TreeMap {
  const settings = new Map([...shown, ['method_name', textOf(shown.get('name'))]]);
  if (context.readsRaw) return settings;
  const enrolls = shown.get('enable_self_enrollment') === true;
  context.report.note(
    context.mount + METHODS + id,
    `${enrolls ? 'self-enrollment is turned off, and ' : ''}its users cannot log in until they have new secrets; generate those, or use -source-raw`,
  );
  return settings.set('enable_self_enrollment', false);
}

async function enforcement(
  context: ImportContext,
  shown: TreeMap,
  name: string,
): Promise<TreeMap | undefined> {
  const { source, target, report, mount } = context;
  const path = `${mount}mfa/login-enforcement/${name}`;
  const totp = await source.list(mount + METHODS);
  const named = textsOf(shown.get('mfa_method_ids'));
  const ids = named.filter(
    (id) =>
      totp.includes(id) &&
      !report.isMissing(mount + METHODS + id) &&
      !isExcluded(context, mount + METHODS + id),
  );
  if (ids.length === 0) return report.leave(path, 'none of its MFA methods is imported');
  if (ids.length < named.length) report.note(path, 'it accepts only those of its methods that are imported');
  const [missing] = report.missingBelow(mount + SECRETS);
  for (const id of missing === undefined ? [] : ids) {
    if ((await source.read(mount + METHODS + id))?.get('enable_self_enrollment') === true)
      throw new ItemFailure(`without ${missing}, a password would be enough to enroll again`);
  }
  const { operators } = context.holds;
  if (operators) checkEnforcement(operators, shown);
  // A mount that this server had before the import has another accessor.
  const accessors = new Set(textsOf(shown.get('auth_method_accessors')));
  const here = mapOf(await target.read('sys/auth'));
  for (const [at, row] of mapOf(await source.read('sys/auth'))) {
    if (here.has(at) && !operators?.logins.has(at) && accessors.has(textOf(mapOf(row).get('accessor'))))
      accessors.add(textOf(mapOf(here.get(at)).get('accessor')));
  }
  return new Map<string, Tree>([
    ...shown,
    ['mfa_method_ids', ids],
    ['auth_method_accessors', [...accessors]],
  ]);
}

/** Returns the IDs of the methods of the namespace and its ancestors, because an entity may be enrolled in any of them. */
async function usableMethods({ source, mount }: ImportContext): Promise<readonly string[]> {
  const ids = new Set<string>();
  let server = source.root();
  for (const name of ['', ...(source.namespace.match(/[^/]+\//g) ?? [])]) {
    server = server.below(name);
    for (const id of await server.list(mount + METHODS)) ids.add(id);
  }
  return [...ids];
}

/** Returns the section of TOTP secrets. Each is named `<entity>/<method>`. */
function secrets(context: ImportContext): Section {
  const { source, target, report, mount, storage = '' } = context;
  const keys = new RawStorage(source, `${storage}sys/mfa/totpkeys/`);
  const enrolled = new Map<string, TreeMap>();
  const write = (name: string, secret: TreeMap = new Map()) => {
    const [entity = '', method = ''] = name.split('/');
    const body = new Map([...secret, ['entity_id', entity], ['method_id', method]]);
    return target.write(`sys/${sysImportMfaSecret.path}`, body);
  };
  return {
    folder: SECRETS,
    async names() {
      const methods = await usableMethods(context);
      if (methods.length === 0) return [];
      const stored = new Set<string>();
      for (const id of methods) for (const entity of await keys.list(id)) stored.add(`${entity}/${id}`);
      for await (const { entity, method, settings } of enrollments(source, storage)) {
        const name = `${entity}/${method}`;
        if (stored.has(name)) enrolled.set(name, settings);
        else if (methods.includes(method))
          report.note(mount + SECRETS + name, 'the source server has lost its key; generate a new secret');
      }
      return [...enrolled.keys()];
    },
    async load(name) {
      const key = textOf((await keys.json(name.split('/').reverse().join('/'))).get('key'));
      if (key === '') throw new ItemFailure('its entry in sys/raw on the source server has no key');
      const content = new Map([...(enrolled.get(name) ?? []), ['key', key]]);
      return { content, write: () => write(name, content) };
    },
    // No read shows a secret.
    present: async () => new Map(),
    isBuiltIn: () => true,
    remove: write,
    holdsCredentials: true,
  };
}

const TOTP = { period: [2, 'int'], algorithm: [3, 'int'], digits: [4, 'int'], skew: [5, 'int'] } as const;
const SECRET = { totp: [2, () => TOTP] } as const;
const BY_METHOD = { method: [1, 'string'], secret: [2, () => SECRET] } as const;
const ENTITY = { secrets: [10, () => BY_METHOD, 'repeated'] } as const;
const PACKED = { entity: [2, () => ENTITY] } as const;
const ITEM = { id: [1, 'string'], packed: [2, () => PACKED] } as const;
const BUCKET = { items: [2, () => ITEM, 'repeated'] } as const;

const ALGORITHMS = ['SHA1', 'SHA256', 'SHA512'];

type Enrollment = { readonly entity: string; readonly method: string; readonly settings: TreeMap };

/**
 * Reads which entities have a TOTP secret from the raw storage of the source, the Vault or OpenBao being imported. Vault keeps the
 * key of a destroyed secret, so only the entity says which keys are in use. The entity also has the settings that the user's app
 * was given. The constants are the protobuf schemas of Vault's entity storage. Yields each entity's TOTP enrollments. `storage` is
 * the sys/raw prefix of the namespace of `source`.
 */
async function* enrollments(source: Server, storage: string): AsyncIterable<Enrollment> {
  const uuid = textOf(mapOf((await source.read('sys/mounts'))?.get('identity/')).get('uuid'));
  const buckets = new RawStorage(source, `${storage}logical/${uuid}/packer/buckets/`);
  for (const bucket of await buckets.list('')) {
    for (const { id, packed } of itemsOf(await buckets.bytes(bucket, true))) {
      for (const { method, secret } of packed?.entity?.secrets ?? []) {
        if (secret?.totp === undefined) continue;
        const settings = { ...secret.totp, algorithm: ALGORITHMS[secret.totp.algorithm] ?? 'unknown' };
        yield { entity: id, method, settings: new Map<string, Tree>(Object.entries(settings)) };
      }
    }
  }
}

function itemsOf(bucket: Buffer) {
  try {
    return decode(BUCKET, bucket).items;
  } catch {
    throw new ItemFailure('the entities in sys/raw on the source server have an unknown format');
  }
}
