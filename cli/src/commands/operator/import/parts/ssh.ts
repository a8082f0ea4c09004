/** SSH roles, and from sys/raw the authority of Vault or the issuers of OpenBao. */
import { sshConfigCa, sshConfigIssuers, sshRole, sshZeroAddress } from '@holdfast/api/endpoints/ssh';
import { pick, plus } from '../members.ts';
import type { RawStorage } from '../raw-storage.ts';
import type { Place, Section } from '../section.ts';
import { named, reference, single } from '../settings.ts';

export async function* ssh(place: Place): AsyncIterable<Section> {
  const { source, report, mount, raw } = place;
  yield named(place, sshRole);
  yield reference(place, sshZeroAddress, 'roles');
  const ids = await source.list(`${mount}issuers`);
  if (raw !== undefined) {
    yield issuers(place, raw, ids);
    yield ids.length > 0 ? reference(place, sshConfigIssuers, 'default') : authority(place, raw);
  } else if (ids.length > 0 || (await source.read(`${mount}config/ca`))) {
    report.leave(
      `${mount}config/ca`,
      'the private key is hidden; submit your copy, let the hosts trust a new one, or give -source-raw',
    );
  }
}

function issuers({ target, mount }: Place, raw: RawStorage, ids: readonly string[]): Section {
  return {
    folder: 'issuer/',
    names: async () => ids,
    async load(id) {
      const content = pick(await raw.json(`config/issuer/${id}`), [
        'id',
        'name',
        'public_key',
        'private_key',
      ]);
      return { content, write: () => target.write('sys/import/ssh-issuer', plus(content, { mount })) };
    },
  };
}

function authority(place: Place, raw: RawStorage): Section {
  const half = async (which: string) => (await raw.json(`config/ca_${which}_key`)).get('key');
  return {
    ...single(place, sshConfigCa),
    isBuiltIn: () => false,
    async load(path) {
      const content = { public_key: await half('public'), private_key: await half('private') };
      return {
        content,
        async write(present) {
          if (present !== undefined) await place.target.delete(`${place.mount}issuer/default`);
          await place.target.write(place.mount + path, content);
        },
      };
    },
  };
}
