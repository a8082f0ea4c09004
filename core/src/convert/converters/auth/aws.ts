/**
 * Converts an aws auth mount from Vault or OpenBao. Entries of its identity access list and role tag deny list apply until a tidy
 * removes them, so the expired ones are converted too.
 */
import { decodeTag } from '../../../backends/auth/aws/deny-list.ts';
import type { Json } from '../../../model/logical/request.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import type { Stored } from '../../source/stored.ts';
import { writeSection } from '../engines/entries.ts';
import { awsLogin } from './aws-login.ts';
import { convertRole } from './aws-role.ts';
import { rotationFields } from './rotation-fields.ts';

/** Vault stores the two lists under their former names. */
export const STORED = {
  accessList: 'whitelist/identity/',
  accessTidy: 'config/tidy/identity-whitelist',
  denyList: 'blacklist/roletag/',
  denyTidy: 'config/tidy/roletag-blacklist',
} as const;

export const awsAuthConverter: Converter = {
  sections: () => [
    writeSection('config/client', 'config/client', clientFields),
    {
      ...writeSection('config/identity', 'config/identity', identityFields),
      ifExcluded:
        'aliases are named by role ID, so a login may get a new entity, without the restrictions of its former one',
    },
    writeSection('config/certificate/', 'config/certificate/'),
    writeSection('config/sts/', 'config/sts/'),
    writeSection(STORED.accessTidy, 'config/tidy/identity-accesslist'),
    writeSection(STORED.denyTidy, 'config/tidy/roletag-denylist'),
    { entries: 'config/version', skipped: 'each role has its own version' },
    { entries: 'role/', path: 'role/', convert: convertRole },
    { entries: STORED.accessList, path: 'identity-accesslist/', convert: convertInstance },
    { entries: STORED.denyList, path: 'roletag-denylist/', convert: convertDeniedTag },
  ],
  login: awsLogin,
};

function clientFields(stored: Stored): Json {
  return {
    max_retries: stored.number('max_retries'),
    identity_token_ttl: stored.seconds('identity_token_ttl'),
    ...rotationFields(stored),
    ...stored.rest(),
  };
}

function identityFields(stored: Stored): Json {
  const fieldsOf = (type: 'iam' | 'ec2') => {
    const chosen = stored.object(`${type}_auth_metadata_handler`);
    return {
      [`${type}_alias`]: stored.text(`${type}_alias`) || 'role_id',
      [`${type}_metadata`]: chosen.has('auth_metadata') ? chosen.texts('auth_metadata') : ['default'],
    };
  };
  return { ...fieldsOf('iam'), ...fieldsOf('ec2') };
}

async function convertInstance(item: Item): Promise<void> {
  const identifyingFields = { mount: pathInNamespace(item.mount), instance_id: item.name };
  await item.write('/sys/import/aws-instance', { ...item.stored().rest(), ...identifyingFields });
}

async function convertDeniedTag(item: Item): Promise<void> {
  const identifyingFields = { mount: pathInNamespace(item.mount), tag: decodeTag(item.name) };
  await item.write('/sys/import/aws-denied-tag', { ...item.stored().rest(), ...identifyingFields });
}
