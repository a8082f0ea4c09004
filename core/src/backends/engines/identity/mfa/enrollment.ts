/**
 * The endpoints that generate and destroy an entity's TOTP secret: identity/mfa/method/totp/generate, admin-generate,
 * admin-destroy and self-enroll. A self-enrollment only offers a secret to a login that is waiting for MFA; it is stored when its
 * first passcode is accepted.
 */

import {
  mfaAdminDestroy,
  mfaAdminGenerate,
  mfaGenerate,
  mfaSelfEnroll,
} from '@holdfast/api/endpoints/identity-mfa';
import { sameNamespace } from '../../../../base/namespace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { entityOfToken, sharedEntity } from '../../../../model/identity/entity.ts';
import { type MfaMethod, usableMethod } from '../../../../model/identity/mfa/methods.ts';
import { addSecrets, getSecret, secretKey } from '../../../../model/identity/mfa/secrets.ts';
import { type Route, route } from '../../../../model/logical/context.ts';
import { endedItem } from '../../../../model/logical/ended.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { mayEnroll } from './constraints.ts';
import { newSecret } from './new-secret.ts';
import type { MfaCall } from './passcode.ts';
import { loadPendingLogin, type Pending } from './pending.ts';

export const enrollmentRoutes: readonly Route[] = [
  route(mfaGenerate, {
    async update(call) {
      const token = call.caller?.token;
      const ofToken = token?.entityId;
      if (ofToken && !sameNamespace(token.namespace, call.tx.namespace))
        throw badRequest('entity namespace ID does not match the current namespace ID');
      const entity = ofToken ? await entityOfToken(call.tx, ofToken) : undefined;
      return generate(call, call.fields.method_id, entity?.id);
    },
  }),
  route(mfaAdminGenerate, {
    update: (call) => generate(call, call.fields.method_id, call.fields.entity_id),
  }),
  route(mfaAdminDestroy, {
    async update({ tx, mount, markEnded, fields: { method_id: methodId, entity_id: entityId } }) {
      const method = await existingMethod(tx, methodId);
      if (!entityId) throw badRequest('missing entity ID');
      await checkEntity(tx, entityId);
      tx.delete(secretKey(entityId, method.id));
      await markEnded(endedItem(mount, `entity/id/${entityId}/mfa/${method.id}`));
      return NO_CONTENT;
    },
  }),
  route(mfaSelfEnroll, {
    async update(call) {
      const { tx, env, fields } = call;
      const { key, pending, login, constraints } = await loadPendingLogin(call, fields.mfa_request_id);
      const method = await existingMethod(tx, fields.mfa_method_id);
      if (!mayEnroll(constraints, method)) {
        throw badRequest(
          'this login cannot enroll in this method: self-enrollment is disabled, the method is not required, or the entity has a secret',
        );
      }
      const { secret, data } = await newSecret(env, method, login.identity.entityId);
      putJson(tx, key, {
        ...pending,
        offered: { ...pending.offered, [method.id]: secret },
      } satisfies Pending);
      return { data };
    },
  }),
];

async function generate(
  { tx, env }: MfaCall,
  methodId: string | undefined,
  entityId: string | undefined,
): Promise<Response> {
  const method = await existingMethod(tx, methodId);
  if (!entityId) throw badRequest('missing entityID');
  await checkEntity(tx, entityId);
  if ((await getSecret(tx, entityId, method.id)) !== undefined)
    return {
      status: 200,
      warnings: [`Entity already has a secret for MFA method ${JSON.stringify(method.name)}`],
    };
  const { secret, data } = await newSecret(env, method, entityId);
  await addSecrets(tx, entityId, { [method.id]: secret });
  return { data };
}

async function existingMethod(tx: ReadTx, id: string | undefined): Promise<MfaMethod> {
  if (!id) throw badRequest('missing method ID');
  const method = await usableMethod(tx, id);
  if (method === undefined)
    throw badRequest(`configuration for method ID ${JSON.stringify(id.slice(0, 64))} does not exist`);
  return method;
}

async function checkEntity(tx: ReadTx, id: string): Promise<void> {
  if ((await sharedEntity(tx, id)) === undefined) throw badRequest('invalid entity ID');
}
