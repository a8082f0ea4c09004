/**
 * Imports an SSH mount from the source server: roles, and the CA of Vault or the issuers of OpenBao. Only sys/raw shows their
 * private keys. A section is the items of one kind.
 */
import { randomUUID } from 'node:crypto';
import { sshConfigCa, sshConfigIssuers, sshRole, sshZeroAddress } from '@holdfast/api/endpoints/ssh';
import type { Tree } from '../../../../output/tree.ts';
import type { ImportContext, Section } from '../section.ts';
import { namedSection, readListed, referenceSection, singleSection } from '../settings.ts';

const HIDDEN_KEY =
  'the private key is not readable, so the CA cannot sign here; write your copy to issuers/import, or use -source-raw';

export async function* ssh(context: ImportContext): AsyncIterable<Section> {
  yield namedSection(context, sshRole);
  yield referenceSection(context, sshZeroAddress, 'roles');
  const ids = await context.source.list(`${context.mount}issuers`);
  yield issuers(context, ids);
  yield ids.length > 0 ? referenceSection(context, sshConfigIssuers, 'default') : caSection(context);
}

function issuers(context: ImportContext, ids: readonly string[]): Section {
  const { target, mount } = context;
  return {
    folder: 'issuer/',
    names: async () => ids,
    async load(id) {
      const content = await keyAt(context, `issuer/${id}`, `config/issuer/${id}`, 'private_key');
      return (
        content && { content, write: () => target.write('sys/import/ssh-issuer', { ...content, mount, id }) }
      );
    },
  };
}

function caSection(context: ImportContext): Section {
  const { target, mount } = context;
  return {
    ...singleSection(context, sshConfigCa),
    isBuiltIn: () => false,
    async load(path) {
      const content = await keyAt(context, path, 'config/ca_private_key', 'key');
      return (
        content && {
          content,
          async write() {
            const id = (await target.read(`${mount}config/issuers`))?.get('default') ?? randomUUID();
            await target.write('sys/import/ssh-issuer', { ...content, mount, id });
            await target.write(`${mount}config/issuers`, { default: id });
          },
        }
      );
    },
  };
}

/** Reads a key pair. The private key is the field `field` of the storage entry `entry`. */
async function keyAt(
  context: ImportContext,
  path: string,
  entry: string,
  field: string,
): Promise<Record<string, Tree | undefined> | undefined> {
  const { raw, report, mount } = context;
  const shown = await readListed(context, path);
  return (
    shown && {
      name: shown.get('issuer_name'),
      public_key: shown.get('public_key'),
      private_key: raw ? (await raw.json(entry)).get(field) : report.note(mount + path, HIDDEN_KEY),
    }
  );
}
