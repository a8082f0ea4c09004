/** The steps that tests of the interface begin with. */
import type { Browser } from 'playwright';
import { Visitor } from './visitor.ts';

export type Keys = { readonly unseal: readonly string[]; readonly rootToken: string };

/** Initialises by clicking, and gives what was on the screen once. */
export async function initialise(visitor: Visitor): Promise<Keys> {
  await visitor.heading('Initialize this cluster');
  await visitor.press('Initialize');
  await visitor.heading('Save these keys now');
  const text = await visitor.copy('Copy all');
  const unseal = [...text.matchAll(/Unseal Key \d+: (\S+)/g)].map((found) => found[1] ?? '');
  const rootToken = /Root Token: (\S+)/.exec(text)?.[1] ?? '';
  await visitor.page.getByLabel('I have saved the keys and the root token').check();
  await visitor.press('Continue to unseal');
  await visitor.heading('Unseal');
  return { unseal, rootToken };
}

export async function unseal(visitor: Visitor, keys: Keys): Promise<void> {
  await visitor.heading('Unseal');
  for (const [at, key] of keys.unseal.slice(0, 3).entries()) {
    await visitor.fill('Unseal key', key);
    await visitor.press('Unseal');
    if (at < 2) await visitor.see(`${at + 1} / 3 keys provided`);
  }
}

export async function logIn(visitor: Visitor, token: string, { stay = false } = {}): Promise<void> {
  if (stay) await visitor.page.getByLabel('Stay logged in').check();
  await visitor.heading('Log in');
  await visitor.page.getByLabel('Method').selectOption({ label: 'Token' });
  await visitor.fill('Token', token);
  await visitor.press('Log in');
  await visitor.page.locator('main h1').filter({ hasNotText: 'Log in' }).waitFor();
}

/** Fills in and submits the login form, for the method that is labelled `method`. Does not wait for the result. */
export async function submitPassword(
  visitor: Visitor,
  name: string,
  password: string,
  method = 'Username',
): Promise<void> {
  await visitor.page.getByLabel('Method').selectOption({ label: method });
  await visitor.fill('Username', name);
  await visitor.fill('Password', password);
  await visitor.press('Log in');
}

/** A new window at `path`, logged in with `token`. */
export async function openLoggedIn(
  browser: Browser,
  address: string,
  token: string,
  { path = '/', stay = false } = {},
): Promise<Visitor> {
  const visitor = await Visitor.open(browser, address, path);
  await logIn(visitor, token, { stay });
  return visitor;
}

/** The whole ceremony, each key entered by a holder with a browser of their own; gives the decoded token. */
export async function operationToken(
  starter: Visitor,
  holders: readonly Visitor[],
  keys: Keys,
): Promise<string> {
  await starter.follow('Operation Token');
  await starter.press('Generate OTP');
  await starter.press('Generate Operation Token');
  await starter.see('0 / 3 keys provided');
  for (const [at, holder] of holders.entries()) {
    if (holder !== starter) await holder.follow('Operation Token');
    await holder.see(`${at} / 3 keys provided`);
    await holder.fill('Key', keys.unseal[at] ?? '');
    await holder.press('Generate Token');
    if (at < holders.length - 1) await starter.see(`${at + 1} / 3 keys provided`);
  }
  const last = holders.at(-1);
  if (last !== undefined && last !== starter) {
    await last.see('Yours was the last key.');
    const encoded = await last.copy('Copy Encoded Operation Token');
    await starter.see('The last key was entered in another browser');
    await starter.fill('Encoded Operation Token', encoded);
  }
  await starter.press('Decode here');
  await starter.see(/^Use it to /);
  return starter.copy('Copy');
}

export async function givePrepared(visitor: Visitor, token: string): Promise<void> {
  await visitor.page.getByText('I already have a token').click();
  await visitor.fill('DR Operation Token', token);
  await visitor.press('Use this token');
}
