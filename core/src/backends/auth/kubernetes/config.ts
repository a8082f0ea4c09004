/** auth/<mount>/config, and the configuration as it is stored: `config` in the mount's own storage. */
import { kubernetesConfig } from '@holdfast/api/endpoints/kubernetes';
import { pastedText } from '@holdfast/api/text';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { type Entry, rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { announceAddress, httpDestinations } from '../../../model/logical/new-address.ts';
import { type Response, warned } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { certificatesIn } from '../jose/pem.ts';
import { staticKeys } from '../jose/static-keys.ts';

const field = rowsOf(kubernetesConfig.fields);

export const CONFIG_FIELDS = {
  host: field('kubernetes_host', { vault: 'host' }),
  caCert: field('kubernetes_ca_cert', { vault: 'ca_cert' }),
  reviewerJwt: field('token_reviewer_jwt', { vault: SAME, parse: (jwt) => pastedText(jwt) }),
  pemKeys: field('pem_keys', { vault: SAME }),
  issuer: field('issuer', { vault: SAME }),
  disableIssuerValidation: field('disable_iss_validation', { vault: SAME }),
  disableLocal: field('disable_local_ca_jwt', { vault: SAME }),
  annotationsAsMetadata: field('use_annotations_as_alias_metadata', { vault: SAME }),
};

export type Config = Entry<typeof CONFIG_FIELDS>;

type Call = Context<typeof kubernetesConfig>;

/** `podCa` is '' outside a pod. */
type Pod = { readonly sendsPodToken: boolean; readonly podCa: string };

export const CONFIG = 'config';

export function getConfig(view: ReadTx): Promise<Config | undefined> {
  return getJson<Config>(view, CONFIG);
}

export const configRoute = route(kubernetesConfig, {
  read: async ({ view }) => {
    const config = await getConfig(view);
    if (config === undefined) return {};
    return {
      data: { ...shownFields(CONFIG_FIELDS, config), token_reviewer_jwt_set: config.reviewerJwt !== '' },
    };
  },
  update: withExternalCall({
    prepare: async (call) => configOf(call),
    async call(config, external) {
      await checkPodCa(config, external);
      const pod = usesPodToken(config) ? await external.outside.podFiles() : undefined;
      return { sendsPodToken: Boolean(pod?.token), podCa: pod?.caPem ?? '' };
    },
    handle: store,
  }),
});

function usesPodToken({ reviewerJwt, disableLocal }: Config): boolean {
  return reviewerJwt === '' && !disableLocal;
}

/**
 * Stores the configuration, and checks whether a secret will now be sent to a new host. A write replaces all settings, so the only
 * such secret is the token of this server's pod. The first write may name any host that the pod's own CA verifies.
 */
async function store(call: Call, { sendsPodToken, podCa }: Pod): Promise<Response> {
  const [before, config] = [await getConfig(call.view), configOf(call)];
  const destinationOf = ({ host, caCert }: Config) => httpDestinations([host], caCert.trim() || podCa);
  const ofPod = destinationOf({ ...config, caCert: '' }).filter(
    ({ tls }) => tls === 'verified' && podCa !== '',
  );
  const moved = announceAddress(call, {
    secrets: [
      sendsPodToken && {
        name: 'the service account token of its pod',
        field: 'token_reviewer_jwt or disable_local_ca_jwt=true',
      },
    ],
    before: before === undefined ? ofPod : usesPodToken(before) ? destinationOf(before) : [],
    after: destinationOf(config),
  });
  putJson(call.view, CONFIG, config);
  const losesReviewer = Boolean(before?.reviewerJwt) && !call.given.has('token_reviewer_jwt');
  return warned([
    ...moved,
    ...(losesReviewer ? ['token_reviewer_jwt was removed: a write replaces the whole configuration.'] : []),
  ]);
}

/** Builds the configuration from a request. Throws Refusal 400 for invalid settings. */
function configOf({ fields, env, instance }: Call): Config {
  const config = withGiven(CONFIG_FIELDS, undefined, { fields });
  const { host, caCert, pemKeys } = config;
  if (host.trim() === '') throw badRequest('no host provided');
  if (caCert.trim() !== '' && certificatesIn(instance, caCert) === undefined) {
    throw badRequest('The provided CA PEM data contains no valid certificates');
  }
  const keys = staticKeys({ env, instance }, pemKeys);
  if (keys === undefined || keys.some(({ kind }) => kind === 'ed25519')) {
    throw badRequest('data does not contain any valid RSA or ECDSA public keys');
  }
  return config;
}

/** As in Vault, a server that is to use its pod's CA certificates must be running in a pod. */
async function checkPodCa({ caCert, disableLocal }: Config, { outside }: ExternalContext): Promise<void> {
  if (caCert.trim() !== '' || disableLocal || (await outside.podFiles()).caPem !== undefined) return;
  throw badRequest(
    'kubernetes_ca_cert is missing, and this server is not running in a pod that provides one; disable_local_ca_jwt=true uses the system CAs',
  );
}
