/** The storage keys of a Kubernetes auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { keepingReplaced } from '../../../model/logical/replaced-credentials.ts';
import { CONFIG, type Config } from './config.ts';
import { ROLES } from './role.ts';

const recoverConfig = keepingReplaced<Config>({
  credentials: ['reviewerJwt', 'caCert', 'pemKeys'],
  relatedFields: ['host', 'issuer', 'disableIssuerValidation', 'disableLocal'],
});

export const kubernetesKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent, recover: recoverConfig },
  { keys: ROLES, class: 'grant', path: 'role/' },
]);
