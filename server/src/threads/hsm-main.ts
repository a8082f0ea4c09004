/** The program of the HSM process. */
import { serveHsm } from '../seal/pkcs11/serve.ts';

serveHsm();
