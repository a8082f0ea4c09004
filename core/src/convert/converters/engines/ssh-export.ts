/**
 * Exports an SSH secrets mount to Vault or OpenBao (the target). OpenBao gets every issuer, and Vault gets the default one as its
 * CA.
 */
import { type Issuer, type Issuers, KEY } from '../../../backends/engines/ssh/issuer.ts';
import { pairOf, privateKeyFile } from '../../../backends/engines/ssh/openssh/private-key.ts';
import { PASSWORDS, type Password } from '../../../backends/engines/ssh/otp.ts';
import { ROLES, ZERO_ADDRESS } from '../../../backends/engines/ssh/role.ts';
import { EMPTY, fromBase64, toHex } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { fieldsOf, goTimeOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { MIGRATION_LOG, OTP_SECRET_TYPE, PRIVATE_KEY, PUBLIC_KEY } from './ssh.ts';
import { exportRole } from './ssh-role-export.ts';

export const sshExporter: Exporter = {
  // Writes OpenBao's migration log. OpenBao migrates a mount unless the log has the hash of the two legacy CA keys, which are
  // empty here.
  async start(item) {
    if (item.target.product !== 'openbao') return;
    const hash = toHex(item.env.crypto.sha256(EMPTY));
    item.put(MIGRATION_LOG, { hash, created: goTimeOf(item.now), issuer_id: '', migrationVersion: 1 });
  },
  sections: () => [
    { keys: KEY, export: exportIssuers, ifLeftOut: 'nothing' },
    { keys: ROLES, path: 'roles/', export: exportRole, ifLeftOut: 'nothing' },
    { keys: ZERO_ADDRESS, path: 'config/zeroaddress', export: exportZeroAddress, ifLeftOut: 'nothing' },
    { keys: PASSWORDS, export: reportPassword, ifLeftOut: 'nothing' },
  ],
  // The lease can still be looked up and revoked. The password that it names was never issued.
  lease: async ({ env }) => ({ internal: { secret_type: OTP_SECRET_TYPE, otp: uuid(env.entropy) } }),
};

async function exportIssuers(item: ExportItem): Promise<void> {
  const issuers = item.json<Issuers>();
  const chosen = issuers.all.find(({ id }) => id === issuers.defaultId);
  const config = fieldsOf(issuers, {
    all: { omitted: 'each has its own entry' },
    defaultId: () => ({ default: chosen?.id ?? '' }),
  });
  const isOpenBao = item.target.product === 'openbao';
  if (isOpenBao) item.put('config/issuers', config);
  const pace = paceOf(item.env);
  for (const issuer of issuers.all) {
    await item.part(`issuer/${issuer.id}`, async () => {
      const entry = entryOf(item, issuer);
      if (isOpenBao) {
        item.put(`config/issuer/${issuer.id}`, { ...entry, version: 1 });
        item.verify(`issuer/${issuer.id}`);
      } else if (issuer === chosen) {
        item.put(PUBLIC_KEY, { key: entry['public_key'] });
        if (issuer.privateKey !== '') item.put(PRIVATE_KEY, { key: entry['private_key'] });
      } else throw new Unconvertible('Vault has one CA in a mount, and gets only the default issuer');
      if (issuer === chosen) item.verify('config/ca');
    });
    await pace();
  }
}

function entryOf({ env: { crypto } }: ExportItem, issuer: Issuer): Json {
  return fieldsOf(issuer, {
    id: 'id',
    name: 'name',
    publicKey: 'public_key',
    privateKey: (der) => ({
      private_key: der && privateKeyFile(crypto.keys, pairOf(crypto.keys, fromBase64(der) ?? EMPTY)),
    }),
  });
}

/**
 * Exports the roles that allow every address. A role that was left out is removed from the list, so that a later role with its
 * name does not inherit that.
 */
async function exportZeroAddress(item: ExportItem): Promise<void> {
  const listed = item.json<readonly string[]>();
  const roles = listed.filter((name) => !item.isLeftOut(`roles/${name}`));
  item.put('config/zeroaddress', { roles });
  if (roles.length === listed.length) item.verify('config/zeroaddress');
}

/**
 * Reports a one-time password that cannot be exported. The target finds it by a salted hash, and the salt cannot be empty.
 * Holdfast has only the unsalted hash.
 */
async function reportPassword(item: ExportItem): Promise<void> {
  const { role, expireTime } = item.json<Password>();
  if (expireTime > item.now)
    item.report(
      'login',
      'its unused one-time passwords do not work on the target, because Holdfast stores only their hashes; request new ones there',
      `creds/${role}`,
    );
}
