/** A DR secondary is activated over a network link that drops its first connection and delays the second. */
import assert from 'node:assert/strict';
import { Faults } from '@holdfast/server/outside/testing/faults';
import { follow, type Site } from '../../tools/cluster/builder.ts';
import { listenLocally } from '../../tools/cluster/ports.ts';

export async function followOverFlakyLink(primary: Site, secondary: Site, id: string): Promise<void> {
  const url = new URL(primary.node.address);
  const faults = new Faults();
  faults.plan(['reset', 'lag']);
  const relay = faults.tcp(Number(url.port));
  url.port = String(await listenLocally(relay));
  await follow(primary, secondary, id, { primary_api_addr: url.origin }).finally(() => relay.close());
  assert.ok(faults.seen >= 2, 'the activation did not use the link');
}
