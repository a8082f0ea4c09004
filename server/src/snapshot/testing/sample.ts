/** A snapshot in format 1, from before root key rotation. */
export const SAMPLE_FILE: URL = new URL('format-1.snap', import.meta.url);
/** The unseal key of the cluster that the sample was taken from. */
export const UNSEAL_KEY = 'tQSyb9OgG/DPB7SeJ4BPQJ6viTGKuks7SLEDJnVnVP8=';
