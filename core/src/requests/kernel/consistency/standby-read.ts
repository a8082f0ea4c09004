/** What the pipeline of a performance standby needs from its node. A rejection sends the request to the active node. */
export interface ReadSource {
  /** Resolves when every write that was acknowledged before the call is here, and the settings have followed it. */
  catchUp(): Promise<void>;
  /**
   * Inside the gate, before the answer: resolves if the node may still serve, and no entry of `read` is key material that the DR
   * secondaries have not confirmed.
   */
  confirm(read: readonly string[]): Promise<void>;
}
