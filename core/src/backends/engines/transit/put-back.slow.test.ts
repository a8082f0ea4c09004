/** Whatever a client got from either side of a failover decrypts or verifies after a put-back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

type Act = (site: Site) => Promise<unknown>;

const HI = 'aGk=';

/** A crash failover from a to b, after which a has rejoined. `use` encrypts on either, and `decryptsAll` checks on b. */
function scene() {
  const handedOut: { readonly name: string; readonly body: Json }[] = [];
  const use = async (site: Site, name: string, more: Json = {}) => {
    const encrypted = await site.write(`transit/encrypt/${name}`, { plaintext: HI, ...more });
    handedOut.push({ name, body: { ciphertext: encrypted.text('data.ciphertext'), ...more } });
  };
  async function failover(story: { readonly before?: Act; readonly lost: Act; readonly since?: Act }) {
    const { sites, a, b } = await Sites.pair();
    await a.write('sys/mounts/transit', { type: 'transit' });
    await story.before?.(a);
    await sites.part(a, b);
    await story.lost(a);
    await sites.settle(b.operate('promote'));
    await story.since?.(b);
    await sites.rejoin(b, a);
    const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
    const list = async (...fields: string[]) => (await b.read(set)).rows('data.writes', ...fields);
    const putBack = async (body: Json = {}) =>
      (await b.write(set, { all: true, ...body })).rows('data.results', 'result');
    const overwrite = async () =>
      putBack({ cas: Object.fromEntries((await list('path', 'cas')).map((row) => row.split(' '))) });
    const decryptsAll = async () => {
      for (const { name, body } of handedOut)
        assert.equal((await b.write(`transit/decrypt/${name}`, body)).at('data.plaintext'), HI, name);
    };
    return { b, list, putBack, overwrite, decryptsAll };
  }
  return { handedOut, use, failover };
}

test('a version or a key that both clusters generated decrypts the ciphertexts of both', async () => {
  const { handedOut, use, failover } = scene();
  const rotating = (times: number, more: Json) => async (site: Site) => {
    for (let i = 0; i < times; i++) {
      await site.write('transit/keys/both/rotate');
      await use(site, 'both');
    }
    await use(site, 'first');
    await use(site, 'unlike', more);
  };
  const { b, list, putBack, decryptsAll } = await failover({
    before: (a) => use(a, 'both'),
    async lost(a) {
      await rotating(3, { context: HI })(a);
      await a.write('transit/keys/unlike/rotate');
      await use(a, 'unlike', { context: HI });
      await use(a, 'new');
    },
    since: rotating(1, {}),
  });
  assert.deepEqual(await putBack(), Array(4).fill('put-back'));
  await decryptsAll();
  assert.deepEqual(await list('state'), Array(4).fill('same'));

  const key = await b.read('transit/keys/both');
  assert.deepEqual(
    [key.at('data.latest_version'), Object.keys(key.at('data.recovered_keys') as Json)],
    [4, ['2']],
  );
  assert.equal((await b.write('transit/keys/unlike/rotate')).at('data.latest_version'), 3);
  const batch_input = handedOut.filter(({ name }) => name === 'both').map(({ body }) => body);
  const rewrapped = (await b.write('transit/rewrap/both', { batch_input })).rows(
    'data.batch_results',
    'ciphertext',
  );
  await b.write('transit/keys/both/config', { min_decryption_version: 4 });
  assert.equal((await b.send('update', 'transit/decrypt/both', batch_input[1])).status, 400);
  for (const ciphertext of rewrapped)
    assert.equal((await b.write('transit/decrypt/both', { ciphertext })).at('data.plaintext'), HI);
  assert.equal(rewrapped.length, 5);
});

test('signatures and HMACs of both clusters verify, and a wrong one still does not', async () => {
  const { failover } = scene();
  const proofs: Json[] = [];
  const sign = (type: string) => async (site: Site) => {
    await site.write('transit/keys/k', { type });
    proofs.push({ signature: (await site.write('transit/sign/k', { input: HI })).at('data.signature') });
    proofs.push({ hmac: (await site.write('transit/hmac/k', { input: HI })).at('data.hmac') });
  };
  const { b, putBack } = await failover({ lost: sign('ecdsa-p256'), since: sign('ed25519') });
  await putBack();
  for (const proof of proofs) {
    assert.equal((await b.write('transit/verify/k', { input: HI, ...proof })).at('data.valid'), true);
    assert.equal((await b.write('transit/verify/k', { input: 'bm8=', ...proof })).at('data.valid'), false);
  }
  assert.match((await b.read('transit/keys/k')).text('data.recovered_keys.1.0.public_key'), /PUBLIC KEY/);
});

test('with pkcs1v15 padding the client names the recovered key, and is told so', async () => {
  const { handedOut, use, failover } = scene();
  const encrypt = async (site: Site) => {
    await site.write('transit/keys/r', { type: 'rsa-2048' });
    await use(site, 'r', { padding_scheme: 'pkcs1v15' });
  };
  const { b, putBack } = await failover({ lost: encrypt, since: encrypt });
  await putBack();
  const [lost, own] = handedOut.map(({ body }) => body);
  assert.equal((await b.write('transit/decrypt/r', { ...lost, recovered_key: 1 })).at('data.plaintext'), HI);
  const answer = await b.write('transit/decrypt/r', own);
  assert.equal(answer.at('data.plaintext'), HI);
  assert.match(answer.text('warnings.0'), /recovered_key=1/);
  assert.equal((await b.send('update', 'transit/decrypt/r', { ...lost, recovered_key: 2 })).status, 400);
});

test('a lost write takes no key material away from this cluster without its cas', async () => {
  const { use, failover } = scene();
  const names = ['trimmed', 'remade', 'raised', 'deleted'];
  const useAll = async (site: Site, some = names) => {
    for (const name of some) await use(site, name);
  };
  const { b, list, putBack, overwrite, decryptsAll } = await failover({
    before: useAll,
    async lost(a) {
      const newer = { min_decryption_version: 2, min_encryption_version: 2 };
      for (const name of ['trimmed', 'raised']) {
        await a.write(`transit/keys/${name}/rotate`);
        await a.write(`transit/keys/${name}/config`, newer);
      }
      await a.write('transit/keys/trimmed/trim', { min_available_version: 2 });
      for (const name of ['remade', 'deleted']) {
        await a.write(`transit/keys/${name}/config`, { deletion_allowed: true });
        await a.send('delete', `transit/keys/${name}`);
      }
      await useAll(a, ['trimmed', 'remade', 'raised']);
    },
    since: useAll,
  });
  await putBack();
  await decryptsAll();
  assert.deepEqual((await list('path', 'action', 'state')).toSorted(), [
    'transit/keys/deleted destroy conflict',
    'transit/keys/raised write conflict',
    'transit/keys/remade write same',
    'transit/keys/trimmed destroy conflict',
  ]);
  await overwrite();
  assert.equal((await b.read('transit/keys/trimmed')).at('data.min_available_version'), 2);
  assert.equal((await b.read('transit/keys/raised')).at('data.min_decryption_version'), 2);
  assert.equal((await b.read('transit/keys/deleted')).status, 404);
});

test('a key that this cluster deleted comes back only with its cas, and only with the lost versions', async () => {
  const { use, failover } = scene();
  const { b, putBack, overwrite, decryptsAll } = await failover({
    async before(a) {
      await a.write('transit/keys/k');
      await a.write('transit/keys/k/config', { deletion_allowed: true });
    },
    async lost(a) {
      await a.write('transit/keys/k/rotate');
      await use(a, 'k');
    },
    since: (b) => b.send('delete', 'transit/keys/k'),
  });
  assert.deepEqual([await putBack(), await overwrite()], [['conflict'], ['put-back']]);
  await decryptsAll();
  assert.equal((await b.read('transit/keys/k')).at('data.min_available_version'), 2);
});
