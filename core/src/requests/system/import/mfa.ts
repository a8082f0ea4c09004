/** Imports login MFA from another server. */
import {
  sysImportMfaEnforcement,
  sysImportMfaMethod,
  sysImportMfaSecret,
} from '@holdfast/api/endpoints/sys-import';
import { writeEnforcement } from '../../../backends/engines/identity/mfa/enforcement.ts';
import { totpSettingsOf, writeMethod } from '../../../backends/engines/identity/mfa/method.ts';
import { fromBase32 } from '../../../backends/engines/totp/base32.ts';
import { KEY_BYTES_MAX } from '../../../backends/engines/totp/key.ts';
import { toBase64 } from '../../../base/bytes.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { uuid } from '../../../base/ids.ts';
import { sameNamespace } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { sharedEntity } from '../../../model/identity/entity.ts';
import { usableMethod } from '../../../model/identity/mfa/methods.ts';
import { getSecret, type MfaSecret, secretKey } from '../../../model/identity/mfa/secrets.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { systemRoute } from '../../kernel/core.ts';
import { idOf, uuidOf } from './given.ts';

/** sys/import/mfa-method: imports a login MFA method from another server, with its ID. */
export const mfaMethodRoute = systemRoute(sysImportMfaMethod, {
  async update(call) {
    await writeMethod(call, uuidOf(call.fields.id), call.fields);
    return NO_CONTENT;
  },
});

/** sys/import/mfa-enforcement: imports a login MFA enforcement from another server, with its ID. */
export const mfaEnforcementRoute = systemRoute(sysImportMfaEnforcement, {
  async update(call) {
    if (!isIdentifier(call.fields.name)) throw badRequest('an enforcement cannot have this name');
    return writeEnforcement(call, uuidOf(call.fields.id));
  },
});

const SETTINGS = ['periodSeconds', 'algorithm', 'digits', 'skew'] as const;

/** sys/import/mfa-secret: imports an entity's TOTP secret from another server. An empty key deletes it. */
export const mfaSecretRoute = systemRoute(sysImportMfaSecret, {
  async update({ tx, env, fields }) {
    const [entityId, methodId] = [idOf(fields.entity_id), uuidOf(fields.method_id)];
    if (!fields.key) {
      tx.delete(secretKey(entityId, methodId));
      return NO_CONTENT;
    }
    if ((await sharedEntity(tx, entityId)) === undefined) throw badRequest('its entity is not here');
    const method = await usableMethod(tx, methodId);
    if (method === undefined) throw badRequest('its MFA method is not here');
    const settings = totpSettingsOf(fields);
    if (
      !sameNamespace(method.namespace, tx.namespace) &&
      SETTINGS.some((name) => settings[name] !== method[name])
    )
      throw badRequest(
        'its settings differ from those of its MFA method, which belongs to a parent namespace',
      );
    const bytes = fields.key.length > 2 * KEY_BYTES_MAX ? 0 : fromBase32(fields.key);
    if (typeof bytes === 'number') throw badRequest('the key is not base32, or is too long');
    const secret = toBase64(bytes);
    const before = await getSecret(tx, entityId, methodId);
    // An unchanged secret keeps its ID, so that passcodes that were already used stay refused.
    const id = before?.secret === secret ? before.id : uuid(env.entropy);
    // Creation time 0 keeps a drill's isolated copy from treating this as a secret that it created: the source server accepts its
    // passcodes too.
    const stored: MfaSecret = { id, secret, creationTime: 0, ...settings };
    putJson(tx, secretKey(entityId, methodId), stored);
    return NO_CONTENT;
  },
});
