/** The error boundary. It replaces a page that has crashed, so that the frame and the navigation keep working. */
import { Component, type ReactNode } from 'react';
import { Button } from './button.tsx';
import { Notice } from './page.tsx';

type Props = {
  /** Identifies the page. When it changes, rendering is tried again. */
  readonly resetKey: string;
  readonly children: ReactNode;
};

type State = { readonly error: unknown; readonly resetKey: string };

export class ErrorBoundary extends Component<Props, State> {
  override state: State = { error: undefined, resetKey: this.props.resetKey };

  static getDerivedStateFromError(error: unknown): Partial<State> {
    return { error };
  }

  static getDerivedStateFromProps(props: Props, state: State): State | null {
    return props.resetKey === state.resetKey ? null : { error: undefined, resetKey: props.resetKey };
  }

  override render(): ReactNode {
    const { error } = this.state;
    if (error === undefined) return this.props.children;
    const lost = error instanceof TypeError && /import|module|fetch/i.test(error.message);
    return (
      <Notice
        tone="danger"
        live
        title={lost ? 'This page could not be loaded.' : 'This page failed with an error.'}
      >
        <p>
          {lost
            ? 'The server was unreachable, or now serves another version of the UI. No data was changed.'
            : 'This is a bug in the Web UI. Reload the page. If it fails again, use the CLI, and report the text below.'}
        </p>
        {!lost && <p className="api-text">{String(error)}</p>}
        <Button onClick={() => window.location.reload()}>Reload</Button>
      </Notice>
    );
  }
}
