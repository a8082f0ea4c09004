/**
 * Imports the OIDC provider from a Vault or OpenBao server (the source): assignments, scopes, clients with their IDs and secrets,
 * and providers. A section is the items of one kind.
 */
import {
  identityOidcAssignment,
  identityOidcProvider,
  identityOidcScope,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import { sysImportOidcClient } from '@holdfast/api/endpoints/sys-import';
import { textOf } from '../../../../output/tree.ts';
import { plus } from '../fields.ts';
import type { ImportContext, Section } from '../section.ts';
import { bodyOf, namedSection, readListed } from '../settings.ts';

export function* oidcProvider(context: ImportContext): Iterable<Section> {
  const assignments = namedSection(context, identityOidcAssignment);
  yield {
    ...assignments,
    names: async () => (await assignments.names()).filter((name) => name !== 'allow_all'),
  };
  yield namedSection(context, identityOidcScope);
  yield clients(context);
  yield providers(context);
}

/** The public address of a generated deployment, which survives a failover. Elsewhere '', which stands for the api_addr. */
export async function deploymentIssuer({ holds, target, mount }: ImportContext): Promise<string> {
  return holds.operators ? textOf((await target.read(`${mount}oidc/config`))?.get('issuer')) : '';
}

function clients(context: ImportContext): Section {
  const { source, target, mount, report } = context;
  const folder = 'oidc/client/';
  return {
    folder,
    names: () => source.list(mount + folder),
    async load(name) {
      const content = await readListed(context, folder + name);
      if (content === undefined) return undefined;
      const path = mount + folder + name;
      const body = plus(bodyOf(context, sysImportOidcClient, path, content), { name });
      report.note(
        path,
        'a new key pair signs its ID tokens; the application must fetch the keys from this server',
      );
      return { content, write: () => target.write(`sys/${sysImportOidcClient.path}`, body) };
    },
  };
}

/**
 * Returns the section of providers. A read shows the whole issuer URL, whether or not its address was set. The source's own
 * address becomes this server's; any other is kept.
 */
function providers(context: ImportContext): Section {
  const section = namedSection(context, identityOidcProvider, async (provider, name) => {
    const address = addressOf(textOf(provider.get('issuer')));
    const isOwn = address === '' || address === (await sourceAddress(context));
    if (!isOwn)
      context.report.note(
        `identity/oidc/provider/${name}`,
        `its issuer stays at ${address}; point that address at this server, or change "issuer"`,
      );
    return plus(provider, { issuer: isOwn ? await deploymentIssuer(context) : address });
  });
  return { ...section, isBuiltIn: (name) => name === 'default' };
}

/** Returns the api_addr of the source. The discovery document of identity tokens shows it, unless they have their own issuer. */
async function sourceAddress({ source, mount }: ImportContext): Promise<string> {
  const hasIssuer = textOf((await source.read(`${mount}oidc/config`))?.get('issuer')) !== '';
  return addressOf(
    textOf(
      hasIssuer
        ? (await source.read('sys/leader'))?.get('leader_address')
        : (await source.read(`${mount}oidc/.well-known/openid-configuration`))?.get('issuer'),
    ),
  );
}

/** Scheme, host and port as they are written: an issuer is compared as text. */
function addressOf(url: string): string {
  return /^https?:\/\/[^/]+/i.exec(url)?.[0] ?? '';
}
