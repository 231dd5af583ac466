/** The port for the machine that the node runs on, whose network and clock may change without notice. */
export interface Host {
  /** A text that changes when the machine's network interfaces or their addresses change. Cheap; never throws. */
  networkState(): string;
  /** The host name, for reports. */
  name?(): string | null;
  /** Where the node listens, for reports. */
  addresses?(): readonly string[];
}
