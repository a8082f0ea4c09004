/** auth/<mount>/config, and the configuration as it is stored: `config` in the mount's own storage. */
import { kubernetesConfig } from '@holdfast/api/endpoints/kubernetes';
import { pastedText } from '@holdfast/api/text';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { announceAddress, httpDestinations } from '../../../model/logical/new-address.ts';
import { type Response, warned } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { certificatesIn } from '../jose/pem.ts';
import { staticKeys } from '../jose/static-keys.ts';

export type Config = {
  readonly host: string;
  readonly caCert: string;
  /** Secret: never shown. */
  readonly reviewerJwt: string;
  readonly pemKeys: readonly string[];
  readonly issuer: string;
  readonly disableIssuerValidation: boolean;
  readonly disableLocal: boolean;
  readonly annotationsAsMetadata: boolean;
};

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
      data: {
        kubernetes_host: config.host,
        kubernetes_ca_cert: config.caCert,
        pem_keys: config.pemKeys,
        issuer: config.issuer,
        disable_iss_validation: config.disableIssuerValidation,
        disable_local_ca_jwt: config.disableLocal,
        token_reviewer_jwt_set: config.reviewerJwt !== '',
        use_annotations_as_alias_metadata: config.annotationsAsMetadata,
      },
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
  const { kubernetes_host: host = '', kubernetes_ca_cert: caCert = '', pem_keys: pemKeys = [] } = fields;
  if (host.trim() === '') throw badRequest('no host provided');
  if (caCert.trim() !== '' && certificatesIn(instance, caCert) === undefined) {
    throw badRequest('The provided CA PEM data contains no valid certificates');
  }
  const keys = staticKeys({ env, instance }, pemKeys);
  if (keys === undefined || keys.some(({ kind }) => kind === 'ed25519')) {
    throw badRequest('data does not contain any valid RSA or ECDSA public keys');
  }
  return {
    host,
    caCert,
    reviewerJwt: pastedText(fields.token_reviewer_jwt ?? ''),
    pemKeys,
    issuer: fields.issuer ?? '',
    disableIssuerValidation: fields.disable_iss_validation,
    disableLocal: fields.disable_local_ca_jwt,
    annotationsAsMetadata: fields.use_annotations_as_alias_metadata,
  };
}

/** As in Vault, a server that is to use its pod's CA certificates must be running in a pod. */
async function checkPodCa({ caCert, disableLocal }: Config, { outside }: ExternalContext): Promise<void> {
  if (caCert.trim() !== '' || disableLocal || (await outside.podFiles()).caPem !== undefined) return;
  throw badRequest(
    'kubernetes_ca_cert is missing, and this server is not running in a pod that provides one; disable_local_ca_jwt=true uses the system CAs',
  );
}
