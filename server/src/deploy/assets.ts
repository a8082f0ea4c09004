/** The files of the source tree from which a deployment is derived. The build embeds them, because packages install them in different places. */
import { readFileSync } from 'node:fs';

export const ASSETS = {
  alerts: 'docs/alerts.yml',
  unit: 'packaging/debian/holdfast.service',
  waitForDisk: 'packaging/hosts/wait-for-disk',
  logrotate: 'packaging/debian/logrotate',
  helm: 'packaging/kubernetes/helm/values.yaml',
} as const;

declare const HOLDFAST_ASSETS: Readonly<Record<keyof typeof ASSETS, string>> | undefined;

/** Returns the text of an asset: the embedded copy in a built program, or else the file in the source tree. */
export function asset(name: keyof typeof ASSETS): string {
  if (typeof HOLDFAST_ASSETS !== 'undefined') return HOLDFAST_ASSETS[name];
  return readFileSync(new URL(`../../../${ASSETS[name]}`, import.meta.url), 'utf8');
}
