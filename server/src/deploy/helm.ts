/** Values of HashiCorp's Helm chart for a site on Kubernetes. */
import { parseDocument } from 'yaml';
import { asset } from './assets.ts';
import { apiAddr, type Description, directoryOf, type Site } from './description.ts';
import { GENERATED_NOTICE } from './layout.ts';

export function helmValues(
  description: Description,
  site: Site,
  host: string,
  image: string,
  config: string,
): string {
  // Helm reads YAML 1.1, in which more words need quotes.
  const values = parseDocument(asset('helm').replace(/^(?:#.*\n)+/, ''), { version: '1.1' });
  const colon = image.lastIndexOf(':');
  values.setIn(['server', 'image'], { repository: image.slice(0, colon), tag: image.slice(colon + 1) });
  // Pods have the paths of hosts, because both sites share the witness block and the audit devices.
  const folder = directoryOf(description, 'config', host);
  values.addIn(['server', 'volumeMounts'], { name: 'files', mountPath: folder, readOnly: true });
  values.setIn(['server', 'auditStorage'], { enabled: true, mountPath: description.directories.log });
  values.setIn(['server', 'ha', 'replicas'], site.voters);
  values.setIn(['server', 'ha', 'apiAddr'], apiAddr(site, host));
  values.setIn(['server', 'ha', 'raft', 'config'], config);
  return GENERATED_NOTICE + values.toString({ lineWidth: 0, blockQuote: 'literal' });
}
