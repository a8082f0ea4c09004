/**
 * The commands of a warm standby: enable it, change its settings, accept key shares, and check that it may start serving. Its
 * source is the Vault or OpenBao cluster whose snapshots it applies.
 */
import type { SourceKeyProgress } from '@holdfast/api/warm-standby';
import type { Bytes } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { accepted } from '../../skeleton/commands.ts';
import { mustBeAbleToWrap } from '../../skeleton/own-seal.ts';
import type { Dr } from '../dr.ts';
import { mustAllow } from '../role.ts';
import { sourceIn } from '../rows.ts';
import { isUnsealed, type SourceAccess, type SourceNode } from '../source/follower.ts';
import { SOURCE_CREDENTIAL_KEY } from '../source/rows.ts';
import { mergeSourceOptions, NO_ACCESS, type SourceOptions } from '../source/settings.ts';
import { SOURCE_TEXT } from '../source/texts.ts';
import { allReplacedDataWarning } from './replaced-data.ts';

export function enableSource(dr: Dr, options: SourceOptions): Promise<Response> {
  const { env, barrier, seal } = dr.deps;
  return dr.roles.command(async (change) => {
    mustAllow(dr.state.role(), 'enable-secondary');
    const access = mergeSourceOptions(NO_ACCESS, options);
    await mustBeAbleToWrap(seal, dr.state.signal());
    const { clusterId, clusterName } = await checkSourceServesSnapshots(dr, access);
    const source = { ...access.source, clusterId, clusterName };
    const replaced = await allReplacedDataWarning(dr);
    await change({
      transition: 'enable-secondary',
      reason: 'enabled as warm standby',
      commit: (setRole) =>
        barrier.transact(async (tx) => {
          putJson(tx, SOURCE_CREDENTIAL_KEY, access.credential);
          setRole(tx, { mode: 'bootstrapping', setId: uuid(env.entropy), link: undefined, source });
        }),
    });
    dr.log.write('info', 'this cluster is becoming a warm standby', { source: source.addresses.join() });
    const isPlain = source.addresses.some((address) => address.startsWith('http:'));
    return accepted(
      SOURCE_TEXT.enabled,
      replaced,
      SOURCE_TEXT.limits,
      dr.guard.settings.tokenGrace ? undefined : SOURCE_TEXT.noTokenGrace,
      isPlain ? SOURCE_TEXT.plainHttp : undefined,
    );
  });
}

/** Changes the settings of a warm standby. The interval and the exclusions can also be changed while the source is down. */
export async function configureSource(dr: Dr, options: SourceOptions): Promise<void> {
  const { intervalMs: _interval, exclude: _exclude, ...ofConnection } = options;
  // Outside the command lock: a promotion must not wait for a source that hangs.
  if (Object.values(ofConnection).some((value) => value !== undefined))
    await checkSourceServesSnapshots(dr, mergeSourceOptions(sourceAccessOf(dr), options));
  await dr.roles.command(async () => {
    const { source, credential } = mergeSourceOptions(sourceAccessOf(dr), options);
    await dr.deps.barrier.transact(async (tx) => {
      putJson(tx, SOURCE_CREDENTIAL_KEY, credential);
      await dr.store.amendIn(tx, 'bootstrapping', (stored) => ({ ...stored, link: undefined, source }));
      await dr.store.amendIn(tx, 'secondary', (stored) => ({ ...stored, source }));
      tx.afterCommit(() => dr.source.setCredential(credential));
    });
    dr.source.follower?.reconfigured();
    dr.source.event('source-changed', 'info', 'The settings of this warm standby were changed.');
  });
}

export async function submitSourceKey(
  dr: Dr,
  share: Bytes | undefined,
  from: string,
): Promise<SourceKeyProgress> {
  if (dr.source.follower === undefined) throw badRequest(SOURCE_TEXT.noSource);
  return dr.source.follower.submitKey(share, from, dr.state.signal());
}

/** Throws Refusal 400 while a node of the source is unsealed. The check needs no credential, so it works even if ours is rejected. */
export async function mustHaveStoppedSource(dr: Dr): Promise<void> {
  const seen = await dr.source.ask('confirmStop', dr.state.signal());
  if (isUnsealed(seen)) throw badRequest(`${SOURCE_TEXT.serves(seen.address)}. ${SOURCE_TEXT.orForce}`);
  if (seen.kind === 'denied')
    throw badRequest(`${SOURCE_TEXT.mayServe(seen.reason)}. ${SOURCE_TEXT.orForce}`);
}

/**
 * Refusal 400 if the source has access restrictions that this cluster would not enforce. Call it once the role has stopped and
 * applies no more snapshots.
 */
export function mustEnforceRestrictions(dr: Dr): void {
  const count = dr.source.applied()?.unenforced;
  if (count)
    throw badRequest(`${SOURCE_TEXT.unenforced(count)} ${SOURCE_TEXT.closedRemedy} ${SOURCE_TEXT.orForce}`);
}

/** Returns the warm standby's access to its source. Refusal 400 on any other cluster. */
export function sourceAccessOf(dr: Dr): SourceAccess {
  if (sourceIn(dr.state.row()) === undefined) throw badRequest(SOURCE_TEXT.noSource);
  return dr.source.access();
}

async function checkSourceServesSnapshots(dr: Dr, access: SourceAccess): Promise<SourceNode> {
  const reader = await dr.deps.loadSourceReader?.();
  if (reader === undefined) throw badRequest(SOURCE_TEXT.isolated);
  reader.checkVersions();
  const { seen, problem } = await reader.probe(access, dr.state.signal());
  if (!isUnsealed(seen)) throw badRequest(SOURCE_TEXT.unusable(seen.reason));
  if (problem !== undefined) throw badRequest(SOURCE_TEXT.unusable(problem));
  return seen;
}
