/** Two versions of a secret side by side. */
import '../../components/daily.css';
import { kvV2Metadata } from '@holdfast/api/endpoints/kv-v2';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import { useRead } from '../../api/use-read.ts';
import { SelectField } from '../../components/field.tsx';
import { Empty, ErrorNotice, Loading } from '../../components/page.tsx';
import { Comparison } from './comparison.tsx';
import { type History, parseHistory, type VersionState, versionState } from './history.ts';
import type { SecretProps } from './secret-layout.tsx';
import { SecretLayout } from './secret-layout.tsx';

function isDeletedOrDestroyed(state: VersionState | undefined): boolean {
  return state === 'deleted' || state === 'destroyed';
}

export default function Compare() {
  return <SecretLayout>{(secret) => <Versions {...secret} />}</SecretLayout>;
}

function Versions(secret: SecretProps) {
  const { mount, path } = secret;
  const { answer, error, loading } = useRead(kvV2Metadata, { path }, { mount: mount.path });
  if (loading) return <Loading what="Loading the versions" />;
  if (answer === undefined) return <ErrorNotice error={error} title="The versions cannot be listed" />;
  const history = parseHistory(answer.data);
  if (history.versions.length < 2) {
    return (
      <Empty title="There is only one version">Once there are more, two of them can be compared here.</Empty>
    );
  }
  return <Pick {...secret} history={history} />;
}

function Pick({ mount, path, history }: SecretProps & { readonly history: History }) {
  const [search, setSearch] = useSearchParams();
  const [now] = useState(() => Date.now());
  const stateOf = (number: number): VersionState | undefined => {
    const version = history.versions.find((entry) => entry.number === number);
    return version === undefined ? undefined : versionState(version, history, now);
  };
  const readable = history.versions.filter(({ number }) => !isDeletedOrDestroyed(stateOf(number)));
  const to = search.get('to') ?? String((readable[0] ?? history.versions[0])?.number ?? '');
  const from = search.get('from') ?? String(readable.find(({ number }) => number < Number(to))?.number ?? to);
  const gone = [from, to].map(Number).find((number) => isDeletedOrDestroyed(stateOf(number)));
  const options = history.versions.map((version) => {
    const state = versionState(version, history, now);
    const more = state === 'old' ? '' : ` (${state})`;
    return { value: String(version.number), label: `Version ${version.number}${more}` };
  });
  const choose = (name: 'from' | 'to', value: string): void =>
    setSearch(
      (before) => {
        before.set('from', from);
        before.set('to', to);
        before.set(name, value);
        return before;
      },
      { replace: true },
    );
  return (
    <>
      <div className="pick">
        <SelectField
          label="Older"
          value={from}
          onChange={(value) => choose('from', value)}
          options={options}
        />
        <SelectField label="Newer" value={to} onChange={(value) => choose('to', value)} options={options} />
      </div>
      {gone !== undefined ? (
        <Empty title={`Version ${gone} is ${stateOf(gone)}`}>Choose a version that still has its data.</Empty>
      ) : (
        <Comparison key={`${from} ${to}`} mount={mount} path={path} from={Number(from)} to={Number(to)} />
      )}
    </>
  );
}
