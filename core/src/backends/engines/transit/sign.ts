/** <mount>/sign/{name} and verify/{name}, with the hash in the path or not. */
import {
  transitSign,
  transitSignAlgorithm,
  transitVerify,
  transitVerifyAlgorithm,
} from '@holdfast/api/endpoints/transit';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import {
  attemptAll,
  type Item,
  inSteps,
  isLarge,
  itemsResponse,
  single,
  textItems,
  usesPrivateKeyLong,
} from './batch.ts';
import { versionsNamed } from './cipher.ts';
import { userError } from './failure.ts';
import { isValid, verifyHmacs } from './hmac.ts';
import { getVersions, requireKey } from './key.ts';
import { keyOperation, type Work } from './key-operation.ts';
import { hasRecovered, withRecovered } from './recovered.ts';
import { checkOptions, hashName, signatureOptions, signItem, verifyItem } from './signature.ts';

type Call = Context<typeof transitSign> | Context<typeof transitSignAlgorithm>;

async function sign({ env, view, fields }: Call): Promise<Work> {
  const options = signatureOptions(fields);
  const key = await requireKey(view, fields.name, 'signing key not found');
  checkOptions(key, options, 'signing');
  const isBatch = fields.batch_input !== undefined;
  const { input = '', context, key_version: requested } = fields;
  const items = isBatch
    ? await textItems(env, fields.batch_input, ['input', 'context'])
    : single({ input, context });
  const ring = { key, versions: await getVersions(view, key.name, [requested || key.latestVersion]) };
  return {
    isLong: usesPrivateKeyLong(key.type, items),
    async respond(env, signal) {
      const results = await inSteps(env, items, signal, (step) =>
        attemptAll(env, step, async (item) => {
          const { publicKey, ...signed } = await signItem(env, ring, item, options, requested);
          if (publicKey === undefined) return signed;
          // The field has another name in a batch.
          return isBatch ? { ...signed, publickey: publicKey } : { ...signed, public_key: publicKey };
        }),
      );
      return itemsResponse(env, isBatch, items, results, 'lenient', { key_version: 0 });
    },
  };
}

// <mount>/verify/{name}: signatures and HMACs, with the hash in the path or not.

type VerifyCall = Context<typeof transitVerify> | Context<typeof transitVerifyAlgorithm>;

async function verify({ env, view, fields }: VerifyCall): Promise<Work> {
  const isBatch = fields.batch_input !== undefined;
  const { input = '', context, signature, hmac } = fields;
  const items = isBatch
    ? await textItems(env, fields.batch_input, ['input', 'context', 'signature', 'hmac'])
    : single({ input, context, signature, hmac });
  if (verifiedFieldOf(items, isBatch) === 'hmac') {
    return verifyHmacs(view, fields.name, items, isBatch, hashName(fields));
  }
  const options = signatureOptions(fields);
  const key = await requireKey(view, fields.name, 'signature verification key not found');
  const ring = { key, versions: await getVersions(view, key.name, versionsNamed(key, items, 'signature')) };
  // A recovered key is material that a former primary generated under the same version number. It may be of another type, so this
  // early check is skipped if there is one.
  if (!hasRecovered(ring)) checkOptions(key, options, 'verification');
  return {
    isLong: isLarge(items),
    async respond(env, signal) {
      const results = await inSteps(env, items, signal, (step) =>
        withRecovered(ring, step, 'signature', isValid, (one, some) =>
          attemptAll(env, some, async (item) => {
            checkOptions(one.key, options, 'verification');
            return { valid: await verifyItem(env, one, item, options) };
          }),
        ),
      );
      return itemsResponse(env, isBatch, items, results, 'lenient', { valid: false });
    },
  };
}

/** Returns whether the items carry signatures or HMACs. All must be of one kind. */
function verifiedFieldOf(items: readonly Item[], isBatch: boolean): 'signature' | 'hmac' {
  const found = new Set(
    items.map(({ texts }) =>
      texts['signature'] !== undefined ? 'signature' : texts['hmac'] !== undefined ? 'hmac' : 'none',
    ),
  );
  const hasBoth = found.has('signature') && found.has('hmac');
  if (!isBatch && found.has('none')) {
    throw userError("neither a 'signature' nor an 'hmac' were given to verify");
  }
  if (hasBoth) {
    throw userError("elements of batch_input must all provide 'signature' or all provide 'hmac'");
  }
  const verifiedField = found.has('signature') ? 'signature' : 'hmac';
  if (!found.has(verifiedField)) throw userError("no batch_input elements have 'signature' or 'hmac'");
  if (found.has('none')) throw userError(`some elements of batch_input are missing '${verifiedField}'`);
  return verifiedField;
}

export const signRoutes: readonly Route[] = [
  route(transitSign, { update: keyOperation(sign) }),
  route(transitSignAlgorithm, { update: keyOperation(sign) }),
  route(transitVerify, { update: keyOperation(verify) }),
  route(transitVerifyAlgorithm, { update: keyOperation(verify) }),
];
