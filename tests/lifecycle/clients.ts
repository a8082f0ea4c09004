/** The applications of a run: they write through the API, update the model, and read back what it holds. */

import assert from 'node:assert/strict';
import type { Answer } from '../../tools/cluster/api.ts';
import { inParallel } from '../../tools/cluster/load.ts';
import type { Random } from '../chaos/random.ts';
import { ABSENT, type Holding, Model, REVOKED, VALID } from './model.ts';
import type { Server } from './server.ts';
import type { Shape } from './shapes.ts';

const REQUESTS_AT_ONCE = 16;
const KV = { type: 'kv', options: { version: '2' } };
const BULK = 'bulk-';

type Secret = Holding & { readonly kind: 'secret' };

export class Clients {
  readonly model: Model = new Model();
  /** Where the mount that was created as `moving` is now. */
  movingPath = 'moving';
  readonly #mounts = ['secret', 'moving', 'regional', 'local'];
  readonly #shape: Shape;
  readonly #bulk: number;
  #names = 0;

  constructor(shape: Shape, secrets: number) {
    this.#shape = shape;
    this.#bulk = secrets;
  }

  /** Creates the mounts, and the secrets that no later write changes. */
  async populate(server: Server): Promise<void> {
    for (const mount of this.#mounts)
      await server.must('POST', `sys/mounts/${mount}`, { ...KV, local: mount === 'local' });
    if (this.#shape.namespaces) {
      await server.must('POST', 'sys/namespaces/team', {});
      await server.must('POST', 'team/sys/mounts/secret', KV);
      this.#mounts.push('team/secret');
    }
    for (const type of ['transit', 'pki']) await server.must('POST', `sys/mounts/${type}`, { type });
    await server.must('POST', 'transit/keys/app', {});
    await server.must('POST', 'pki/root/generate/internal', {
      common_name: 'root',
      key_type: 'ec',
      ttl: '700h',
    });
    await server.must('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '100h' });
    const names = Array.from({ length: this.#bulk }, (_, at) => `${BULK}${at}`);
    await inParallel(names, REQUESTS_AT_ONCE, (name) =>
      server.must('POST', `secret/data/${name}`, { data: { value: name } }),
    );
    for (const name of names) this.model.startWith({ kind: 'secret', mount: 'secret', name });
  }

  /** A secret of the mount `secret` whose value is always its name. */
  constantSecret(random: Random): string {
    return `${BULK}${random.between(0, this.#bulk - 1)}`;
  }

  /** The present paths of the secrets that `work` has written, and may change. */
  changingPaths(): readonly string[] {
    return this.model
      .all()
      .flatMap((one) => (one.kind === 'secret' && one.name.startsWith('app-') ? this.#pathOf(one) : []));
  }

  newName(prefix: string): string {
    return `${prefix}-${++this.#names}`;
  }

  /** Acquires holdings of every kind, and changes, deletes and revokes earlier ones. */
  async work(server: Server, random: Random): Promise<void> {
    await Promise.all([
      this.#useSecrets(server, random.fork()),
      this.#useTokens(server, random.fork()),
      this.#useTransit(server),
      this.#usePki(server, random.fork()),
    ]);
  }

  /** Reads `holdings`, and fails at the first that the model does not allow. */
  verify(server: Server, holdings: readonly Holding[]): Promise<void> {
    return inParallel(holdings, REQUESTS_AT_ONCE, async (holding) =>
      this.model.saw(holding, await this.read(server, holding), server.node.name),
    );
  }

  /** Returns the state of `holding`, or the response itself if it shows no known state. */
  async read(server: Server, holding: Holding): Promise<string> {
    const state = ({ status, text }: Answer, absent: number, found: () => string): string =>
      status === 200 ? found() : status === absent ? ABSENT : `${status} ${text.trim()}`;
    switch (holding.kind) {
      case 'secret': {
        const answer = await server.insist('GET', this.#pathOf(holding));
        return state(answer, 404, () => answer.json.data.data.value);
      }
      case 'token':
        return state(
          await server.insist('GET', 'auth/token/lookup-self', undefined, { token: holding.token }),
          403,
          () => VALID,
        );
      case 'ciphertext': {
        const answer = await server.insist('POST', 'transit/decrypt/app', { ciphertext: holding.ciphertext });
        return state(answer, 400, () => atob(answer.json.data.plaintext));
      }
      case 'certificate': {
        const answer = await server.insist('GET', `pki/cert/${holding.name}`);
        return state(answer, 404, () => {
          assert.equal(answer.json.data.certificate.trim(), holding.pem.trim());
          return answer.json.data.revocation_time > 0 ? REVOKED : VALID;
        });
      }
    }
  }

  async #useSecrets(server: Server, random: Random): Promise<void> {
    const put = (secret: Secret, value: string) =>
      server.must('POST', this.#pathOf(secret), { data: { value } });
    const created = this.#mounts.map(
      (mount): Secret => ({ kind: 'secret', mount, name: this.newName(`app-${mount}`) }),
    );
    await Promise.all(created.map((secret) => put(secret, secret.name)));
    for (const secret of created) this.model.wrote(secret, secret.name);
    const changed = this.#pick('secret', random);
    const state = random.chance(0.5) ? ABSENT : this.newName('changed');
    await (state === ABSENT ? server.must('DELETE', this.#pathOf(changed)) : put(changed, state));
    this.model.wrote(changed, state);
  }

  async #useTokens(server: Server, random: Random): Promise<void> {
    const { auth } = await server.must('POST', 'auth/token/create', { policies: ['default'], ttl: '100h' });
    this.model.wrote({ kind: 'token', name: this.newName('token'), token: auth.client_token }, VALID);
    if (random.chance(0.5)) return;
    const revoked = this.#pick('token', random);
    await server.must('POST', 'auth/token/revoke', { token: revoked.token });
    this.model.wrote(revoked, ABSENT);
  }

  async #useTransit(server: Server): Promise<void> {
    // Each ciphertext has a key version of its own, so it is lost and recovered with one write.
    await server.must('POST', 'transit/keys/app/rotate', {});
    const name = this.newName('plaintext');
    const { ciphertext } = (await server.must('POST', 'transit/encrypt/app', { plaintext: btoa(name) })).data;
    this.model.wrote({ kind: 'ciphertext', name, ciphertext }, name);
  }

  async #usePki(server: Server, random: Random): Promise<void> {
    const { data } = await server.must('POST', 'pki/issue/web', { common_name: 'app.example.com' });
    this.model.wrote({ kind: 'certificate', name: data.serial_number, pem: data.certificate }, VALID);
    if (random.chance(0.5)) return;
    const revoked = this.#pick('certificate', random);
    await server.must('POST', 'pki/revoke', { serial_number: revoked.name });
    this.model.wrote(revoked, REVOKED);
  }

  /** A live holding that `work` acquired. The load's secrets are left out, because their number depends on timing. */
  #pick<Kind extends Holding['kind']>(kind: Kind, random: Random): Holding & { readonly kind: Kind } {
    return random.pick(
      this.model
        .all()
        .filter((holding): holding is Holding & { readonly kind: Kind } => holding.kind === kind)
        .filter(({ name }) => kind !== 'secret' || name.startsWith('app-'))
        .filter((holding) =>
          this.model.statesOf(holding).every((state) => state !== ABSENT && state !== REVOKED),
        ),
    );
  }

  #pathOf({ mount, name }: Secret): string {
    return `${mount === 'moving' ? this.movingPath : mount}/data/${name}`;
  }
}
