/** Shows what a policy's text, saved or not, allows on one path. The server evaluates it with the matching that it enforces. */
import '../../components/daily.css';
import './policies.css';
import { type PolicyCheck, sysPoliciesCheck } from '@holdfast/api/endpoints/sys-policies';
import { type FormEvent, useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { dataOf } from '../../api/use-typed-read.ts';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, ErrorNotice, Notice, Rows, Tag } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { ruleLine } from './error-line.ts';

type Checked = { readonly policy: string; readonly path: string; readonly found: PolicyCheck };

/** More templated rules are counted, not named. */
const NAMED_MAX = 3;

export function PathCheck({ policy, semantics }: { readonly policy: string; readonly semantics: unknown }) {
  const [typed, setTyped] = useState('');
  const [checked, setChecked] = useState<Checked>();
  const { busy, failure, send } = useSending();
  const whyNot = useDenial('sys/policies/check', 'update');
  const why = whyNot ?? (typed.trim() === '' ? 'Enter a path.' : undefined);
  const check = (path: string): void => {
    setTyped(path);
    void send(async () => {
      setChecked(undefined);
      const answer = await call(sysPoliciesCheck, 'update', {
        policy,
        path,
        ...(typeof semantics === 'string' && { semantics }),
      });
      setChecked({ policy, path, found: dataOf<PolicyCheck>(answer) });
    });
  };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (why === undefined) check(typed.trim());
  };
  return (
    <Card title="What may this policy do?">
      <form className="stack" onSubmit={submit}>
        <TextField
          label="On this path"
          value={typed}
          onChange={setTyped}
          placeholder="secret/data/team/db"
          help="An API path without /v1/. End it with / to check a list."
        />
        <div className="form-actions">
          <Button type="submit" busy={busy} why={why} whyHidden={whyNot === undefined}>
            Check
          </Button>
        </div>
        <ErrorNotice error={failure} title="The policy cannot be checked" />
        <div role="status" className="policy-answer">
          {checked?.policy === policy && <PathCheckResult {...checked} onCheck={check} />}
          {checked !== undefined && checked.policy !== policy && (
            <p className="muted">The policy has changed. Check again.</p>
          )}
        </div>
      </form>
    </Card>
  );
}

function PathCheckResult({
  policy,
  path,
  found,
  onCheck,
}: Checked & { readonly onCheck: (path: string) => void }) {
  const { capabilities, rule, suggested_path: suggested, templated_rules: templated } = found;
  const line = rule === null ? undefined : ruleLine(policy, rule);
  const granted = (
    <span className="row-actions">
      {capabilities.map((name) => (
        <Tag key={name} tone={name === 'deny' ? 'danger' : 'success'}>
          {name}
        </Tag>
      ))}
    </span>
  );
  const deciding =
    rule === null ? (
      'No rule matches, so access is denied by default.'
    ) : (
      <>
        <code>{rule}</code>
        {line !== undefined && `, line ${line}`}
      </>
    );
  return (
    <>
      <Rows
        rows={[
          { term: `Capabilities on ${path}`, value: granted },
          { term: 'Deciding rule', value: deciding },
        ]}
      />
      {suggested !== null && (
        <Notice tone="warning" title="This is a KV version 2 engine">
          <p>
            Requests for secrets go to data/, and lists to metadata/.{' '}
            <button type="button" className="link" onClick={() => onCheck(suggested)}>
              Check {suggested}
            </button>
          </p>
        </Notice>
      )}
      {found.constrained && (
        <Notice>
          This rule also restricts parameters or response wrapping, so a request can still be denied.
        </Notice>
      )}
      {templated.length > 0 && (
        <Notice title="Templated rules were not evaluated">
          <p>They depend on the token's entity, and can change the result:</p>
          {[...new Set(templated.slice(0, NAMED_MAX))].map((text) => (
            <code key={text}>{text}</code>
          ))}
          {templated.length > NAMED_MAX && <p>and {templated.length - NAMED_MAX} more</p>}
        </Notice>
      )}
      <p className="help">A token's other policies can add to this, or override it.</p>
    </>
  );
}
