/**
 * Finds the serving cluster when this page's server is down. The page's content security policy allows connections only to that
 * server. So while the server is up, the page starts a web worker, whose script is served with a policy that allows the peers
 * (the other clusters of the replication set). The worker is restarted when the peers change.
 */
import { sysReplicationDrServing } from '@holdfast/api/endpoints/sys-replication-status';
import type { ObservedCluster, WhoServes } from '@holdfast/api/failover';
import { servingUrl, sightingOf, whoServes } from '@holdfast/api/who-serves';
import { useEffect, useState } from 'react';
import { useTypedRead } from '../api/use-typed-read.ts';
import { list } from './json-fields.ts';
import { otherClusters } from './names.ts';
import { useCluster } from './use-cluster.ts';

type ScriptPolicy = { createScriptURL(url: string): string };
declare const trustedTypes: { createPolicy(name: string, rules: ScriptPolicy): ScriptPolicy } | undefined;

const SCRIPT = '/ui/lookout.js';
const PEERS_MS = 30_000;
const PROBE_MS = 2_000;

/**
 * Returns the peers' states as this browser observes them; undefined until they were queried. Unless `always` is set, they are
 * queried only while the server does not respond.
 */
export function usePeerProbe(always = false): WhoServes | undefined {
  const { dr, reachable } = useCluster();
  const isPaused = reachable && !always;
  const peers = usePeers();
  const urls = peers
    .map(({ api_address, cluster_id }) => servingUrl(api_address)?.concat(cluster_id))
    .join(' ');
  const [worker, setWorker] = useState<Worker>();
  const [answers, setAnswers] = useState<readonly unknown[]>();
  useEffect(() => {
    const started = urls === '' ? undefined : startWorker();
    setWorker(started);
    return () => started?.terminate();
  }, [urls]);
  useEffect(() => {
    if (isPaused || worker === undefined) return;
    const probe = () => worker.postMessage(urls.split(' '));
    let timer = setTimeout(probe);
    worker.onmessage = ({ data }) => {
      setAnswers(list(data));
      clearTimeout(timer);
      timer = setTimeout(probe, PROBE_MS);
    };
    return () => {
      worker.onmessage = null;
      clearTimeout(timer);
      setAnswers(undefined);
    };
  }, [isPaused, worker, urls]);
  return answers && whoServes(peers.map((peer, at) => sightingOf(peer, answers[at], dr?.cluster_id)));
}

/** The peers as the server last reported them. */
function usePeers(): readonly ObservedCluster[] {
  const { dr, screen, reachable } = useCluster();
  const when = reachable && (screen === 'sealed' || dr?.mode === 'primary' || dr?.mode === 'secondary');
  const { data, again } = useTypedRead<WhoServes>(
    sysReplicationDrServing,
    {},
    { token: null, everyMs: PEERS_MS, when },
  );
  // biome-ignore lint/correctness/useExhaustiveDependencies: the status tells of a new peer first
  useEffect(again, [JSON.stringify(otherClusters(dr))]);
  // A browser cannot probe the Vault or OpenBao source of a warm standby, which lacks the endpoint.
  return dr?.mode === 'disabled' || dr?.source
    ? []
    : (data?.clusters.filter((cluster) => !cluster.this_cluster) ?? []);
}

/** Starts the probe worker. Undefined if an operator's own content security policy forbids it. */
function startWorker(): Worker | undefined {
  const rules: ScriptPolicy = { createScriptURL: () => SCRIPT };
  try {
    const policy = typeof trustedTypes === 'undefined' ? rules : trustedTypes.createPolicy('lookout', rules);
    return new Worker(policy.createScriptURL(SCRIPT));
  } catch {
    return undefined;
  }
}
