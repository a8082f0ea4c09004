/**
 * A container of the image as a kubelet runs it: its own processes, mounts, host name and network, a read-only root, and
 * volumes that belong to root and to the pod's `fsGroup`.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import { Daemon } from '../../tools/cluster/daemon.ts';
import { must } from '../../tools/need.ts';
import type { Image } from './image.ts';

export type PodSpec = {
  readonly name: string;
  /** Runs a program in its network namespace. */
  readonly enter: readonly string[];
  /** The file that is mounted as /etc/hosts, in place of the cluster's DNS. */
  readonly hosts: string;
  readonly command: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  /** Folders of the machine by their mount path. */
  readonly volumes: Readonly<Record<string, string>>;
  readonly readOnlyVolumes: Readonly<Record<string, string>>;
};

export type Ran = { readonly code: number; readonly stdout: string; readonly stderr: string };

export class Pod {
  readonly process: Daemon;
  readonly #image: Image;
  readonly #spec: PodSpec;

  constructor(t: Cleanup, image: Image, spec: PodSpec) {
    this.#image = image;
    this.#spec = spec;
    const { root, user } = image;
    const script = [
      `hostname ${spec.name}`,
      `mount --bind ${root} ${root}`,
      `mount -o remount,bind,ro ${root}`,
      `mount -t proc proc ${root}/proc`,
      `mount --rbind /dev ${root}/dev`,
      `mount -t tmpfs tmp ${root}/tmp`,
      `mount --bind ${spec.hosts} ${root}/etc/hosts`,
      ...Object.entries(spec.volumes).map(([path, folder]) => `mount --bind ${folder} ${this.#inRoot(path)}`),
      ...Object.entries(spec.readOnlyVolumes).map(
        ([path, from]) => `mount --bind -o ro ${from} ${this.#inRoot(path)}`,
      ),
      // A change of user clears the signal that --kill-child has set, and the pod would outlive its test.
      `exec chroot ${root} setpriv --reuid=${user.uid} --regid=${user.gid} --clear-groups --pdeathsig=KILL "$@"`,
    ];
    // A process that has changed its user no longer dies with its parent.
    const killed: Cleanup = {
      after: (end) =>
        t.after(async () => {
          if (this.process.exitCode === null) process.kill(this.#firstPid(), 'SIGKILL');
          await end();
        }),
    };
    this.process = new Daemon(killed, [
      ...[
        ...spec.enter,
        'unshare',
        '--mount',
        '--uts',
        '--pid',
        '--fork',
        'sh',
        '-ec',
        script.join('\n'),
        'sh',
      ],
      ...this.#withVariables(spec.command),
    ]);
  }

  /** Waits until the output matches `started`. */
  async start(started: RegExp): Promise<void> {
    const { root, user } = this.#image;
    const { volumes, readOnlyVolumes } = this.#spec;
    writeFileSync(join(root, 'etc', 'hosts'), '', { flag: 'a' });
    for (const [path, folder] of Object.entries({ ...volumes, ...readOnlyVolumes })) {
      for (const place of [this.#inRoot(path), folder]) mkdirSync(place, { recursive: true });
      // The kubelet does this to every file at each start of a pod.
      must('chgrp', ['-R', String(user.gid), folder]);
      must('chmod', ['-R', 'g+rwX', folder]);
      must('find', [folder, '-type', 'd', '-exec', 'chmod', 'g+s', '{}', '+']);
    }
    await this.process.start(async () => started.test(this.process.output));
  }

  /** As `kubectl exec`, probes and hooks do. */
  exec(command: readonly string[]): Promise<Ran> {
    const { uid, gid } = this.#image.user;
    const enter = [
      `--target=${this.#firstPid()}`,
      '--all',
      '--root',
      '--wd',
      `--setuid=${uid}`,
      `--setgid=${gid}`,
    ];
    return new Promise((resolve) =>
      execFile('nsenter', [...enter, ...this.#withVariables(command)], (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
      ),
    );
  }

  /** Returns the host PID of the container's process 1. */
  #firstPid(): number {
    const { pid } = this.process;
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10);
  }

  /** /var/run is an absolute link, which must not lead out of the image. */
  #inRoot(path: string): string {
    return join(this.#image.root, path.replace(/^\/var\/run\//, '/run/'));
  }

  #withVariables(command: readonly string[]): readonly string[] {
    const variables = Object.entries({ ...this.#image.variables, ...this.#spec.variables });
    return ['/usr/bin/env', '-i', ...variables.map(([name, value]) => `${name}=${value}`), ...command];
  }
}
