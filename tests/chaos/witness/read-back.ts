/** What the primary holds of a run's requests, as a client finds it. */
import { DR } from '../../../tools/cluster/builder.ts';
import { holdingsOf, settledAnswer } from '../check.ts';
import type { Event } from '../history.ts';
import { wireTo } from '../wire.ts';
import { type Evidence, isStored, lostOf, type Request } from './judge.ts';
import type { Pair } from './pair.ts';

type Readable = Pick<Pair, 'ask'> & { readonly primary: Pick<Pair['primary'], 'active'> };

/** Puts back the lost writes, which shows that the former primary has kept their values. */
export async function readBack(
  pair: Readable,
  requests: readonly Request[],
): Promise<Pick<Evidence, 'present' | 'recovered'>> {
  const present = await presentOf(pair, requests);
  const lost = lostOf({ requests, present });
  if (lost.length === 0) return { present, recovered: new Set() };
  const wanted = new Set(
    lost.map(({ kind, subject }) => `${kind === 'key' ? 'transit/keys' : 'secret/data'}/${subject}`),
  );
  for (const { id } of (await pair.ask('GET', `${DR}/put-back`)).data.sets) {
    const writes: readonly { readonly path: string }[] = (await pair.ask('GET', `${DR}/put-back/${id}`)).data
      .writes;
    const paths = writes.map(({ path }) => path).filter((path) => wanted.has(path));
    if (paths.length > 0) await pair.ask('POST', `${DR}/put-back/${id}`, { paths });
  }
  return { present, recovered: await presentOf(pair, lost) };
}

export function eventsOf(requests: readonly Request[]): readonly Event[] {
  return requests
    .filter(({ kind }) => kind === 'write')
    .map(({ subject, site, outcome }) => ({ kind: 'put', subject, value: subject, place: site, outcome }));
}

/** A key is present if it decrypts what it has encrypted. */
async function presentOf(pair: Readable, requests: readonly Request[]): Promise<ReadonlySet<string>> {
  const active = await pair.primary.active();
  const present = new Set((await holdingsOf(active, eventsOf(requests))).present);
  const wire = wireTo(active.node);
  try {
    for (const { subject, answer: ciphertext } of requests.filter(
      (one) => one.kind === 'key' && isStored(one),
    )) {
      const { json } = await settledAnswer(wire, 'POST', `transit/decrypt/${subject}`, active.rootToken, {
        ciphertext,
      });
      if (json.data?.plaintext === btoa(subject)) present.add(subject);
    }
  } finally {
    wire.close();
  }
  return present;
}
