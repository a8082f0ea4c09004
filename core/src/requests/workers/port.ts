/** One end of the message channel between the writer and a request worker. The server gives a `MessagePort`. */
export interface Port {
  /** Messages are cloned, and arrive in order. It does nothing once the other side has gone. */
  send(message: unknown): void;
  /** Called once. */
  listen(receive: (message: unknown) => void): void;
  /** Runs `task` when the requests of the current cohort have done all they can. Calls are batched until then. */
  later(task: () => void): void;
}
