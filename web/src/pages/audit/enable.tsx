/** Enabling an audit device. */
import { sysAuditPath } from '@holdfast/api/endpoints/sys-audit';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CheckboxField, SelectField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Notice, PageHeader } from '../../components/page.tsx';
import { bindCheckbox, bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { LOCAL_HELP } from '../secrets/mounts.ts';
import { checkPath } from '../secrets/path.ts';

const TYPES = [
  { value: 'file', label: 'File' },
  { value: 'socket', label: 'Socket' },
  { value: 'syslog', label: 'Syslog' },
];
const SOCKET_TYPES = ['tcp', 'udp', 'unix', 'unixgram', 'unixpacket'].map((value) => ({
  value,
  label: value,
}));

export default function EnableDevice() {
  const go = useGo();
  const typed = useDraft('device', {
    type: 'file',
    name: 'file',
    file: '',
    mode: '',
    address: '',
    socketType: 'tcp',
    facility: '',
    tag: '',
    agent: '',
    timeout: '',
    skipTest: false,
    description: '',
    local: false,
    raw: false,
    elide: false,
  });
  const { type, name, file, mode, address, socketType, facility, tag, description, local, raw, elide } =
    typed.value;
  const { agent, timeout, skipTest } = typed.value;
  const path = name.trim().replace(/\/+$/, '');
  const wrong = checkPath(path);
  const whyNot = useDenial(wrong === undefined ? `sys/audit/${path}` : undefined, 'update', 'sudo');
  const why =
    wrong ??
    (type === 'file' && file.trim() === '' ? 'Enter a file path.' : undefined) ??
    (type === 'socket' && address.trim() === '' ? 'Enter an address.' : undefined) ??
    whyNot;
  const chooseType = (chosen: string): void =>
    typed.set({ ...typed.value, type: chosen, name: name === type ? chosen : name });
  const enable = async (): Promise<void> => {
    const ofType = {
      ...(type === 'file' && { file_path: file, mode }),
      ...(type === 'socket' && { address, socket_type: socketType, write_timeout: timeout }),
      ...(type === 'syslog' && { facility, tag, address: agent, write_timeout: timeout }),
    };
    const entered = Object.entries(ofType).map(([option, text]) => [option, text.trim()] as const);
    const options = {
      ...Object.fromEntries(entered.filter(([, text]) => text !== '')),
      ...(type !== 'file' && skipTest && { skip_test: 'true' }),
      ...(raw && { log_raw: 'true' }),
      ...(elide && { elide_list_responses: 'true' }),
    };
    await call(sysAuditPath, 'update', { path, type, description, local, options });
    go('/audit');
  };
  return (
    <>
      <PageHeader title="Enable an audit device" crumbs={[{ to: '/audit', label: 'Audit devices' }]}>
        Logs every request to a file on the server, to a socket, or to the server's syslog agent.
      </PageHeader>
      <Card title="New device">
        <Form
          submit="Enable device"
          why={why}
          act={enable}
          cancel={<ButtonLink to="/audit">Cancel</ButtonLink>}
        >
          <SelectField label="Type" value={type} onChange={chooseType} options={TYPES} />
          <TextField
            label="Path"
            {...bindField(typed, 'name')}
            error={wrong}
            help="The name of the device."
          />
          {type === 'socket' && (
            <>
              <TextField
                label="Address"
                {...bindField(typed, 'address')}
                help="Host and port of the collector, for example logs.example.com:9090, or the path of a Unix socket."
              />
              <SelectField
                label="Socket type"
                {...bindField(typed, 'socketType')}
                options={SOCKET_TYPES}
                help="UDP loses entries without an error."
              />
            </>
          )}
          {type === 'syslog' && (
            <>
              <TextField
                label="Facility"
                optional
                {...bindField(typed, 'facility')}
                help="For example LOCAL0. The default is AUTH."
              />
              <TextField
                label="Tag"
                optional
                {...bindField(typed, 'tag')}
                help="The program name in each message. The default is vault."
              />
              <TextField
                label="Agent socket"
                optional
                {...bindField(typed, 'agent')}
                help="Path of the syslog agent's Unix socket. The default is the system's, usually /dev/log."
              />
            </>
          )}
          {type === 'file' && (
            <>
              <TextField
                label="File"
                {...bindField(typed, 'file')}
                help={
                  'File to append to, for example /var/log/holdfast/audit.log; "stdout" writes to the server\'s standard output.'
                }
              />
              <TextField
                label="Permissions"
                optional
                {...bindField(typed, 'mode')}
                help="File mode in octal. The default is 0600."
              />
            </>
          )}
          <TextField label="Description" optional {...bindField(typed, 'description')} />
          <CheckboxField label="Local" help={LOCAL_HELP} {...bindCheckbox(typed, 'local')} />
          <details className="more">
            <summary>More options</summary>
            <div className="stack">
              {type !== 'file' && (
                <>
                  <TextField
                    label="Write timeout"
                    optional
                    {...bindField(typed, 'timeout')}
                    help="How long a request waits for the collector. The default is 2s, and the maximum 30s."
                  />
                  <CheckboxField
                    label="Skip the test message"
                    help="Enables the device even if its collector is down. Without another device, requests fail until it is up."
                    {...bindCheckbox(typed, 'skipTest')}
                  />
                </>
              )}
              <CheckboxField
                label="Log secrets in plaintext"
                help="Otherwise strings are hashed with the device's HMAC key, and you can search for a secret only if you know it."
                {...bindCheckbox(typed, 'raw')}
              />
              <CheckboxField
                label="Log only the number of keys in list responses"
                {...bindCheckbox(typed, 'elide')}
              />
            </div>
          </details>
          {raw && <Notice tone="warning" title="The audit log will contain every secret in plaintext." />}
        </Form>
      </Card>
    </>
  );
}
