/** Initializes an empty storage, sends the requests of the `initialize` stanzas through the pipeline, and revokes the root token. */
import { isObject } from '@holdfast/api/values';
import { tryText, wipe } from '../../base/bytes.ts';
import { tryParseJson } from '../../base/json.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { firstUseOf } from '../../replication/link/first-use.ts';
import { markFinished, UNFINISHED } from '../../storage/seal/self-init-marker.ts';
import type { Vault } from '../vault.ts';
import { conditionsHold, mayFail, requestOf, type Step, stepProblem } from './steps.ts';
import type { Sources } from './values.ts';

/** How long to wait until this node is active. On shared storage it must first win an election, and other nodes may win before it. */
const ACTIVE_MS_MAX = 60_000;
const POLL_MS = 50;

/** As in OpenBao, the children of the root token end with it. */
const REVOCATION: Step = {
  name: 'revocation of the root token',
  conditions: [],
  fields: { operation: 'update', path: 'auth/token/revoke-self' },
};

/**
 * Runs the self-initialization. Does nothing if another node of a shared storage was first. No client may reach `vault`
 * meanwhile.
 */
export async function selfInitialize(
  vault: Vault,
  processId: string,
  steps: readonly Step[],
  sources: Sources,
): Promise<void> {
  const { clock, timers } = sources.env;
  const log = sources.env.log.named('core');
  const rootToken = await initialize(vault, processId);
  if (rootToken === undefined) return;
  const deadline = clock.monotonic() + ACTIVE_MS_MAX;
  while (vault.core.nodeState() !== 'active') {
    if (clock.monotonic() > deadline) throw new Fault(`this node did not become active\n${UNFINISHED}`);
    await timers.sleep(POLL_MS);
  }
  for (const step of [...steps, REVOCATION]) {
    try {
      if (conditionsHold(step, sources)) await runStep(vault, step, sources, rootToken);
    } catch (error) {
      throw new Fault(`${stepProblem(step, error)}\n${UNFINISHED}`);
    }
  }
  await vault.core.store.transact(async (tx) => markFinished(tx));
  log.write('info', 'self-initialization is complete, and the root token is revoked');
  if (await vault.core.ceremonies.recoveryRekey.isFirst())
    log.write('warn', 'this cluster has no recovery keys yet: generate them at sys/rotate/recovery/init');
}

async function initialize(vault: Vault, processId: string): Promise<string | undefined> {
  const selfInitBy = { processId, ...firstUseOf(vault.core) };
  const options = { shares: 1, threshold: 1, pgpKeys: [], rootTokenPgpKey: undefined, selfInitBy };
  try {
    const { shares, rootToken } = await (vault.withoutJoin?.(() => vault.core.seal.initialize(options)) ??
      vault.core.seal.initialize(options));
    shares.forEach(wipe);
    return rootToken;
  } catch (error) {
    if (error instanceof Refusal && (await vault.core.seal.status()).initialized) return undefined;
    throw error;
  }
}

async function runStep(vault: Vault, step: Step, sources: Sources, rootToken: string): Promise<void> {
  const request = requestOf(step, sources, rootToken);
  const { operation, path, body: data } = request;
  // OpenBao documents `data`, and has `map`.
  sources.requests.set(step.name, { operation, path, data, map: data });
  const answer = await vault.handle(request);
  // Undefined for an empty or raw body.
  const response = tryParseJson(tryText(answer.body) ?? '');
  const { errors, warnings } = isObject(response) ? response : {};
  const log = sources.env.log.named('core');
  for (const warning of Array.isArray(warnings) ? warnings : [])
    log.write('warn', stepProblem(step, warning));
  const reasons = Array.isArray(errors) ? errors : [];
  // A read that finds nothing has no error.
  if (
    answer.status < 300 ||
    (answer.status === 404 && reasons.length === 0 && ['read', 'list'].includes(operation))
  ) {
    sources.responses.set(step.name, response);
    return;
  }
  const problem = [`status ${answer.status}`, ...reasons].join(': ').trim();
  if (!mayFail(step, sources)) throw new Fault(problem);
  log.write('warn', stepProblem(step, `${problem} (allow_failure is set)`));
}
