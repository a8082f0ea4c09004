/**
 * Obtains the key shares and tokens for `operator deploy up -rebuild`, which restores empty hosts or sites of an existing
 * deployment. They come from the deployment directory, the environment or a prompt, and are not saved. Replacing single hosts
 * (kind `hosts`) needs only the on-call token, and replacing a site needs an administrator.
 */
import { existsSync } from 'node:fs';
import { ON_CALL } from '@holdfast/api/operator-policies';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { variable } from '../../../../../environment.ts';
import { Failure, RequestError } from '../../../../../failure.ts';
import { askHidden, askKeyShare } from '../../../../../input/hidden.ts';
import { logIn, onCallToken, passwordOf } from '../access.ts';
import type { Cluster } from '../cluster.ts';
import { allowing, DR } from '../requests.ts';
import type { Run } from '../run.ts';
import { SHARES_DIRECTORY, storedShares } from '../stored-shares.ts';

/** The TTL of the on-call token with which this run reads the DR secondary's status. */
const TOKEN_TTL = '8h';
const DRY_RUN_TOKEN_TTL = '1m';

/** Collects key shares from the directory, and from the key holders if it has too few. */
export async function collectKeyShares(run: Run): Promise<void> {
  const { description, call } = run.options;
  const shares = storedShares(run);
  if (shares.length < description.keyThreshold && canPrompt(run)) {
    const ask = () =>
      askKeyShare(call.host, `Key share ${shares.length + 1} (will be hidden; none to continue): `);
    for (let share = await ask(); share !== ''; share = await ask()) shares.push(share);
  }
  if (shares.length === 0)
    throw new Failure(
      1,
      `This rebuild needs ${description.keyThreshold} key shares. Enter them at a terminal, or put each into a file in ${run.pathOf(SHARES_DIRECTORY)}.`,
    );
  run.keyShares = shares;
}

/**
 * Sets the tokens of the run for a primary that holds data. Returns a function that revokes the token of a login that it has
 * performed.
 */
export async function authorize(primary: Cluster): Promise<() => Promise<unknown>> {
  const { run } = primary;
  const given = variable(run.options.call.host.env, 'TOKEN')?.trim() ?? '';
  const may = async (token: string, path: string) => {
    const answer = await run.until(() =>
      primary
        .send<{ data: { capabilities: string[] } }>('sys/capabilities-self', { paths: [path] }, token)
        .catch(allowing(400, 403)),
    );
    return answer?.data.capabilities.some((one) => one === 'update' || one === 'root') === true;
  };
  const isAdministrator = given !== '' && (await may(given, `${DR}/primary/secondary-token`));
  if (run.state.rebuild?.kind === 'hosts' && !isAdministrator) {
    for (const token of [given, onCallToken(run)].filter(Boolean)) {
      if (!(await may(token, 'sys/storage/raft/remove-peer'))) continue;
      run.tokens = { primary: token, onCall: token };
      return async () => undefined;
    }
  }
  const token = isAdministrator ? given : await administratorsLogin(primary, given !== '');
  const { auth } = await run.until(() =>
    primary.send<{ auth: { client_token: string } }>(
      `auth/token/create/${ON_CALL}`,
      { ttl: run.options.isDryRun ? DRY_RUN_TOKEN_TTL : TOKEN_TTL, display_name: `${ON_CALL}-rebuild` },
      token,
    ),
  );
  run.tokens = { primary: token, onCall: auth.client_token };
  return async () =>
    isAdministrator ||
    primary.send('auth/token/revoke-self', {}).catch((error: unknown) => {
      // The login expires by itself.
      if (!(error instanceof RequestError || error instanceof Failure)) throw error;
    });
}

/** Logs in as an administrator, and returns the token. Each password is tried only once, so that nobody is locked out. */
async function administratorsLogin(primary: Cluster, hadToken: boolean): Promise<string> {
  const { run, site } = primary;
  const { description, call } = run.options;
  const [first = ''] = description.administrators;
  const attempt = (name: string, password: string) => run.until(() => logIn(primary, name, password));
  for (const name of description.administrators) {
    const token = await attempt(name, passwordOf(run, name));
    if (token) return token;
  }
  const prompt = { text: `Password of "${first}" (will be hidden): `, to: 'stderr', optional: true } as const;
  const token = canPrompt(run) && (await attempt(first, await askHidden(call.host, prompt)));
  if (token) return token;
  const refused = [
    ...(hadToken ? ['the token in VAULT_TOKEN'] : []),
    ...description.administrators.map((name) => run.pathOf(LAYOUT.administrator(name))).filter(existsSync),
  ];
  const needed =
    run.state.rebuild?.kind === 'hosts'
      ? `the on-call token of ${site.name}. Put it into VAULT_TOKEN`
      : `an administrator of ${site.name}. Put their token into VAULT_TOKEN, or their password into ${run.pathOf(LAYOUT.administrator(first))}`;
  throw new Failure(
    2,
    `Nothing was changed: this rebuild needs ${needed}.${refused.length > 0 ? ` Not accepted for it: ${refused.join(', ')}.` : ''}`,
  );
}

function canPrompt({ options }: Run): boolean {
  return options.call.host.stdin.isTerminal && !options.isNonInteractive;
}
