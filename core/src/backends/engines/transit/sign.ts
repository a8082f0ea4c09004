/** <mount>/sign/{name}, with the hash in the path or not. */
import { transitSign, transitSignAlgorithm } from '@holdfast/api/endpoints/transit';
import { type Context, route } from '../../../model/logical/context.ts';
import { attemptAll, inSteps, itemsResponse, single, textItems, usesPrivateKeyLong } from './batch.ts';
import { getVersions, requireKey } from './key.ts';
import { keyOperation, type Work } from './key-operation.ts';
import { checkOptions, signatureOptions, signItem } from './signature.ts';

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

export const signRoute = route(transitSign, { update: keyOperation(sign) });
export const signAlgorithmRoute = route(transitSignAlgorithm, { update: keyOperation(sign) });
