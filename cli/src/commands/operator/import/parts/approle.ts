/**
 * Imports AppRole from a Vault or OpenBao server (the source): roles with their role IDs, and from its sys/raw the hashes of
 * their secret IDs. A section is the items of one kind.
 */
import { createHmac } from 'node:crypto';
import { approleRole } from '@holdfast/api/endpoints/approle';
import { sysImportSecretId } from '@holdfast/api/endpoints/sys-import';
import { numberOf, type TreeMap, textOf } from '../../../../output/tree.ts';
import { pick, plus, without } from '../fields.ts';
import { inParallel } from '../parallel.ts';
import type { RawStorage } from '../raw-storage.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import { bodyOf, listedSection, withCappedPeriod } from '../settings.ts';

const NS_PER_S = 1e9;

export async function* approle(context: ImportContext): AsyncIterable<Section> {
  const roles = listedSection(context, approleRole, roleOf);
  yield roles;
  if (context.raw === undefined) return;
  for (const role of await roles.names()) yield secretIds(context, context.raw, role);
}

async function roleOf(
  context: ImportContext,
  { name, path, shown: role }: Listed,
): Promise<Item | undefined> {
  const { source, target, report } = context;
  if (context.raw === undefined && (await source.list(`${path}/secret-id`)).length > 0) {
    report.note(
      `${path}/secret-id`,
      'secret IDs are not readable; generate new ones, register known ones at custom-secret-id, or use -source-raw',
    );
  }
  const content = plus(await withCappedPeriod(context, role, name), {
    role_id: (await source.read(`${path}/role-id`))?.get('role_id'),
  });
  const body = bodyOf(context, approleRole, path, content);
  return {
    content,
    write: (present) => target.write(path, present ? without(body, ['local_secret_ids']) : body),
  };
}

/** The secret IDs of a role, named by their accessors. */
function secretIds({ target, mount }: ImportContext, raw: RawStorage, role: string): Section {
  const folder = `role/${role}/secret-id-accessor/`;
  const found = new Map<string, TreeMap>();
  return {
    folder,
    holdsCredentials: true,
    async names() {
      for (const entry of await storedSecretIds(raw, role))
        found.set(textOf(entry.get('secret_id_accessor')), entry);
      return [...found.keys()];
    },
    async load(accessor) {
      const content = found.get(accessor);
      return (
        content && {
          content,
          write: () => target.write('sys/import/secret-id', plus(content, { mount, role })),
        }
      );
    },
    present: (accessor) => target.lookup(`${mount}${folder}lookup`, { secret_id_accessor: accessor }),
    remove: (accessor) => target.write(`${mount}${folder}destroy`, { secret_id_accessor: accessor }),
  };
}

async function storedSecretIds(raw: RawStorage, name: string): Promise<readonly TreeMap[]> {
  const role = await raw.json(`role/${name}`);
  const key = textOf(role.get('hmac_key'));
  const folder = `${textOf(role.get('secret_id_prefix')) || 'secret_id/'}${createHmac('sha256', key).update(name).digest('hex')}/`;
  return inParallel(await raw.list(folder), async (hmac) => {
    const entry = await raw.json(folder + hmac);
    return plus(pick(entry, Object.keys(sysImportSecretId.fields)), {
      hmac,
      hmac_key: key,
      secret_id_ttl: Math.round(numberOf(entry.get('secret_id_ttl')) / NS_PER_S),
      token_bound_cidrs: entry.get('token_cidr_list'),
    });
  });
}
