/**
 * The key table of a JWT or OIDC auth method: how each storage key is replicated, put back and recovered. When a snapshot is
 * recovered, `credentials` that were replaced after it keep their latest values, together with their `relatedFields`.
 */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { keepingReplaced } from '../../../model/logical/replaced-credentials.ts';
import { CONFIG, type Config } from './config.ts';
import { serviceAccountIn } from './provider.ts';
import { ROLES } from './role.ts';

const recoverConfig = keepingReplaced<Config>({
  credentials: [
    'clientSecret',
    'publicKeys',
    'discoveryUrl',
    'discoveryCaPem',
    'jwksUrl',
    'jwksCaPem',
    'jwksPairs',
  ],
  relatedFields: ['clientId', 'boundIssuer', 'algorithms', 'providerConfig', 'usesDirectory'],
  nested: [({ providerConfig }) => serviceAccountIn(providerConfig)],
});

export const jwtKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent, recover: recoverConfig },
  { keys: ROLES, class: 'grant', path: 'role/' },
]);
