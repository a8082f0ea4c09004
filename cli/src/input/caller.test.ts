import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Caller } from '../host.ts';
import { callerOf, isUnderExpect } from './caller.ts';

/** The command and its ancestors, each as "process group, foreground group, command line". */
const CASES: readonly (readonly [string, Caller, readonly string[]])[] = [
  ['typed in a shell', 'person', ['9 9 node', '5 9 -bash ']],
  ["typed in an editor's shell", 'person', ['9 9 node', '5 9 /bin/bash --init-file /a/rc.sh ']],
  ['typed after npx', 'person', ['7 7 node', '7 7 sh -c holdfast', '7 7 npm exec holdfast', '5 7 zsh']],
  ['typed after sudo', 'person', ['9 9 node', '8 9 sudo holdfast', '7 7 sudo holdfast', '5 7 bash']],
  ['in a script', 'script', ['7 7 node', '7 7 /bin/sh ./restore.sh', '5 7 bash']],
  ['after sudo in a script', 'script', ['9 9 node', '8 9 sudo holdfast', '6 6 sudo holdfast', '6 6 sh a.sh']],
  ['in a makefile', 'script', ['7 7 node', '7 7 /bin/sh -c holdfast', '7 7 make', '5 7 bash']],
  ['in the background', 'script', ['9 5 node', '5 5 bash']],
  ['in a script with job control', 'unknown', ['9 9 node', '7 9 bash a.sh']],
  ['given to ssh -t', 'unknown', ['8 8 node', '8 8 bash -c holdfast', '3 -1 sshd: ops']],
  ['given to docker -t', 'unknown', ['1 1 node']],
  ['without a process table', 'unknown', []],
];

function tableOf(chain: readonly string[]) {
  const processes = chain.map((line, at) => {
    const [group, foreground, ...words] = line.split(' ');
    return { parent: at + 1, group: Number(group), foreground: Number(foreground), command: words.join(' ') };
  });
  return (pid: number) => processes[pid];
}

for (const [name, expected, chain] of CASES)
  test(`the caller of a command ${name} is: ${expected}`, () => {
    assert.equal(callerOf(0, tableOf(chain)), expected);
  });

test('expect is found behind a shell', () => {
  const under = (command: string) => isUnderExpect(0, tableOf(['9 9 node', '5 9 bash', `3 3 ${command}`]));
  assert.equal(under('/usr/bin/expect -f ./restore.exp'), true);
  assert.equal(under('tclsh8.6 /usr/bin/unbuffer bash'), true);
  assert.equal(under('sshd: expect [priv]'), false);
});
