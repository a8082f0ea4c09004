/**
 * Imports the AWS auth method from a Vault or OpenBao server (the source). A section is the items of one kind. The sections that
 * restrict roles come before the roles: the server ID, the nonces and the denied tags. If an item of a `restricting` section is
 * not imported, the later sections are not either. `raw` reads the source's storage, and exists only with -source-raw.
 */
import {
  awsAuthAccessListSettings,
  awsAuthCertificate,
  awsAuthClient,
  awsAuthDenyListSettings,
  awsAuthIdentity,
  awsAuthRole,
  awsAuthStsRole,
} from '@holdfast/api/endpoints/aws-auth';
import { sysImportAwsInstance, sysImportAwsRole } from '@holdfast/api/endpoints/sys-import';
import { pick, plus } from '../fields.ts';
import type { RawStorage } from '../raw-storage.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import { bodyOf, listedSection, namedSection, restricting, singleSection } from '../settings.ts';

const ACCESS_LIST = 'identity-accesslist/';
const RAW_DENY_LIST = 'blacklist/roletag/';

export function* awsAuth(context: ImportContext): Iterable<Section> {
  const { source, raw, report, mount } = context;
  yield restricting(
    singleSection(context, awsAuthClient, async (config) => {
      if (!config.get('access_key')) return config;
      if (raw === undefined)
        report.note(
          `${mount}config/client`,
          'secret_key is not readable; write it again, or use -source-raw',
        );
      return plus(config, { secret_key: (await raw?.json('config/client'))?.get('secret_key') });
    }),
  );
  // The identity configuration decides which entity a login gets.
  yield restricting(singleSection(context, awsAuthIdentity));
  yield singleSection(context, awsAuthAccessListSettings[0]);
  yield singleSection(context, awsAuthDenyListSettings[0]);
  yield {
    ...namedSection(context, awsAuthCertificate),
    names: () => source.list(`${mount}config/certificates/`),
  };
  yield namedSection(context, awsAuthStsRole, (role) =>
    plus(role, { external_id: role.get('external_id') ?? '' }),
  );
  yield restricting(accessList(context));
  // The deny list matters only with sys/raw: without the roles' HMAC keys, no old tag is valid here.
  if (raw !== undefined) yield restricting(denyList(context, raw));
  yield listedSection(context, awsAuthRole, roleOf);
}

async function roleOf(
  context: ImportContext,
  { name, path, shown: role }: Listed,
): Promise<Item | undefined> {
  const { target, raw, report, mount } = context;
  if (role.get('role_tag') && raw === undefined)
    report.note(path, 'the key of its role tags is not readable; generate new tags, or use -source-raw');
  const content = plus(role, { hmac_key: (await raw?.json(`role/${name}`))?.get('hmac_key') });
  const body = plus(bodyOf(context, sysImportAwsRole, path, content), { mount, name });
  return { content, write: () => target.write('sys/import/aws-role', body) };
}

function accessList(context: ImportContext): Section {
  const { target, mount } = context;
  // Only these fields are compared, because logins and renewals change the times on both servers.
  const lasting = ['client_nonce', 'disallow_reauthentication', 'pending_time'];
  return {
    ...listedSection(context, ACCESS_LIST, async (_, { name: id, shown: entry }) => {
      const body = plus(pick(entry, Object.keys(sysImportAwsInstance.fields)), { mount, instance_id: id });
      return { content: pick(entry, lasting), write: () => target.write('sys/import/aws-instance', body) };
    }),
    async present(id) {
      const entry = await target.read(mount + ACCESS_LIST + id);
      return entry && pick(entry, lasting);
    },
  };
}

/** Returns the section of denied role tags. Items are named by their tags in base64url, because a tag may contain slashes. */
function denyList({ source, target, mount }: ImportContext, raw: RawStorage): Section {
  const folder = 'roletag-denylist/';
  return {
    folder,
    names: async () =>
      (await source.list(mount + folder)).map((tag) => Buffer.from(tag).toString('base64url')),
    async load(name) {
      const tag = Buffer.from(name, 'base64url').toString();
      const content = pick(await raw.json(RAW_DENY_LIST + btoa(tag)), ['creation_time', 'expiration_time']);
      return {
        content,
        write: () => target.write('sys/import/aws-denied-tag', plus(content, { mount, tag })),
      };
    },
  };
}
