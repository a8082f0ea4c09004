/**
 * RFC 5280 path validation by the OpenSSL in Node.js (decision 0060). Node.js exports its functions for addons, and has no API
 * for this one. Constants are those of `openssl/x509_vfy.h`.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { PathCheck, PathFailure, PathRules } from '@holdfast/core/base/libraries';
import koffi from 'koffi';

const FLAG_POLICY_CHECK = 0x80;
/** A trust anchor need not be self-signed. */
const FLAG_PARTIAL_CHAIN = 0x80000;
const FLAG_NO_CHECK_TIME = 0x200000;
/** From `openssl/x509v3.h`. */
const NEVER_CHECK_SUBJECT = 0x20;
/** 80 bits: no signature with SHA-1 or MD5, and no RSA key below 1024 bits. */
const AUTH_LEVEL = 1;
const ANY_POLICY = '2.5.29.32.0';

/** The `X509_V_ERR_*` codes that callers tell apart. */
const CHECKS: { readonly [check in Exclude<PathCheck, 'other'>]: readonly number[] } = {
  issuer: [2, 7, 18, 19, 20, 21],
  time: [9, 10],
  'path-length': [25],
  'critical-extension': [34],
  'name-constraints': [47, 48, 49, 51, 52, 53],
};

const NO_PATH: PathFailure = { check: 'issuer', depth: 0, reason: 'the certificates form no path' };

type Pointer = bigint;

const node = koffi.load(null);
const VERIFY_CALLBACK = koffi.pointer(koffi.proto('int', ['int', 'void *']));
const openssl = {
  clearErrors: node.func('void ERR_clear_error()'),
  newMemory: node.func('void *BIO_new(void *method)'),
  memoryMethod: node.func('void *BIO_s_mem()'),
  write: node.func('int BIO_write(void *memory, const void *bytes, int length)'),
  freeMemory: node.func('int BIO_free(void *memory)'),
  readCertificate: node.func('void *d2i_X509_bio(void *memory, void *reused)'),
  compare: node.func('int X509_cmp(void *a, void *b)'),
  freeCertificate: node.func('void X509_free(void *certificate)'),
  newStack: node.func('void *OPENSSL_sk_new_null()'),
  push: node.func('int OPENSSL_sk_push(void *stack, void *item)'),
  count: node.func('int OPENSSL_sk_num(void *stack)'),
  item: node.func('void *OPENSSL_sk_value(void *stack, int at)'),
  freeStack: node.func('void OPENSSL_sk_free(void *stack)'),
  newContext: node.func('void *X509_STORE_CTX_new()'),
  init: node.func('int X509_STORE_CTX_init(void *context, void *store, void *leaf, void *untrusted)'),
  setTrusted: node.func('void X509_STORE_CTX_set0_trusted_stack(void *context, void *trusted)'),
  setCallback: node.func('void X509_STORE_CTX_set_verify_cb(void *context, void *callback)'),
  parameters: node.func('void *X509_STORE_CTX_get0_param(void *context)'),
  error: node.func('int X509_STORE_CTX_get_error(void *context)'),
  errorDepth: node.func('int X509_STORE_CTX_get_error_depth(void *context)'),
  chain: node.func('void *X509_STORE_CTX_get0_chain(void *context)'),
  freeContext: node.func('void X509_STORE_CTX_free(void *context)'),
  setFlags: node.func('int X509_VERIFY_PARAM_set_flags(void *parameters, unsigned long flags)'),
  setTime: node.func('void X509_VERIFY_PARAM_set_time(void *parameters, int64_t seconds)'),
  setAuthLevel: node.func('void X509_VERIFY_PARAM_set_auth_level(void *parameters, int level)'),
  setHostFlags: node.func('void X509_VERIFY_PARAM_set_hostflags(void *parameters, unsigned int flags)'),
  addPolicy: node.func('int X509_VERIFY_PARAM_add0_policy(void *parameters, void *policy)'),
  objectId: node.func('void *OBJ_txt2obj(const char *text, int numeric)'),
  verify: node.func('int X509_verify_cert(void *context)'),
  errorText: node.func('const char *X509_verify_cert_error_string(long error)'),
};

/** Registers an OpenSSL object to be freed when the validation ends, and returns it. */
type Own = (pointer: Pointer | null, free: (pointer: Pointer) => unknown) => Pointer;

/**
 * Validates a chain of DER certificates, with the leaf first and the trust anchor last. Returns the failed check, or undefined if
 * the chain is valid.
 */
export function validatePath(path: readonly Bytes[], rules: PathRules): PathFailure | undefined {
  const releases: (() => unknown)[] = [];
  const own: Own = (pointer, free) => {
    if (!pointer) throw new Error('OpenSSL is out of memory');
    releases.push(() => free(pointer));
    return pointer;
  };
  try {
    const certificates: Pointer[] = [];
    for (const [depth, der] of path.entries()) {
      const memory = own(openssl.newMemory(openssl.memoryMethod()), openssl.freeMemory);
      openssl.write(memory, der, der.length);
      const certificate: Pointer | null = openssl.readCertificate(memory, null);
      if (!certificate) return { check: 'other', depth, reason: 'malformed certificate' };
      certificates.push(own(certificate, openssl.freeCertificate));
    }
    return verifyChain(certificates, rules, own);
  } finally {
    for (const release of releases.reverse()) release();
    // node:crypto reads the same queue, and would report these errors as its own.
    openssl.clearErrors();
  }
}

function verifyChain(certificates: readonly Pointer[], rules: PathRules, own: Own): PathFailure | undefined {
  const stackOf = (items: readonly Pointer[]) => {
    const stack = own(openssl.newStack(), openssl.freeStack);
    for (const item of items) succeed(openssl.push(stack, item));
    return stack;
  };
  const [untrusted, trusted] = [stackOf(certificates.slice(1, -1)), stackOf(certificates.slice(-1))];
  const context = own(openssl.newContext(), openssl.freeContext);
  succeed(openssl.init(context, null, certificates[0], untrusted));
  openssl.setTrusted(context, trusted);
  setRules(openssl.parameters(context), rules);
  if (rules.skipped.length > 0) {
    const shouldContinue = (isOk: number) =>
      Number(isOk || rules.skipped.includes(checkOf(openssl.error(context))));
    openssl.setCallback(context, own(koffi.register(shouldContinue, VERIFY_CALLBACK), koffi.unregister));
  }
  if (openssl.verify(context) !== 1) {
    const error: number = openssl.error(context);
    return { check: checkOf(error), depth: openssl.errorDepth(context), reason: openssl.errorText(error) };
  }
  // OpenSSL orders the certificates itself, and may leave one out. That one would be unchecked.
  const chain: Pointer = openssl.chain(context);
  const isSame =
    openssl.count(chain) === certificates.length &&
    certificates.every((certificate, at) => openssl.compare(certificate, openssl.item(chain, at)) === 0);
  return isSame ? undefined : NO_PATH;
}

function setRules(parameters: Pointer, { time, allowsWeakAlgorithms, isClientCertificate }: PathRules): void {
  const timeFlag = time === undefined ? FLAG_NO_CHECK_TIME : 0;
  succeed(openssl.setFlags(parameters, FLAG_PARTIAL_CHAIN | FLAG_POLICY_CHECK | timeFlag));
  if (time !== undefined) openssl.setTime(parameters, Math.floor(time / 1000));
  openssl.setAuthLevel(parameters, allowsWeakAlgorithms ? 0 : AUTH_LEVEL);
  if (isClientCertificate) openssl.setHostFlags(parameters, NEVER_CHECK_SUBJECT);
  // The initial policy set of RFC 5280, 6.1.1. Without one, no path meets requireExplicitPolicy.
  succeed(openssl.addPolicy(parameters, openssl.objectId(ANY_POLICY, 1)));
}

function checkOf(error: number): PathCheck {
  // The keys of the table are checks.
  return (Object.entries(CHECKS).find(([, codes]) => codes.includes(error))?.[0] ?? 'other') as PathCheck;
}

function succeed(result: number): void {
  if (result <= 0) throw new Error('OpenSSL could not prepare a path validation');
}
