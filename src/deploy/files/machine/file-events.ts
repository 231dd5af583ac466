/** The events of the actors for files. None of them carries a byte of a source. */

/** Keeper → files: all sources that the node needs and lacks. */
export type SourcesLacking = { readonly type: 'sources.lacking'; readonly sources: readonly string[] };

/** The actor of the fetch's state → fetch. */
export type FetchEvent =
  | { readonly type: 'room.found' }
  | { readonly type: 'room.lacking' }
  /** Another program has filled the disk during the fetch. */
  | { readonly type: 'room.shrunk' }
  | { readonly type: 'holder.found'; readonly peer: string; readonly relays: readonly string[] }
  /** No linked peer has the next object. `relays` may fetch it. */
  | { readonly type: 'holder.unknown'; readonly relays: readonly string[] }
  | { readonly type: 'peer.holds' }
  /** The peer has answered `later`. */
  | { readonly type: 'peer.fetches' }
  /** The peer cannot get the object, waits for this node itself, or has sent wrong bytes. */
  | { readonly type: 'peer.failed' }
  | { readonly type: 'peer.unlinked' }
  | { readonly type: 'peer.linked' }
  /** The peer has a new link, or more of a source. */
  | { readonly type: 'prospect.seen'; readonly peer: string }
  | { readonly type: 'bytes.arrived'; readonly hasStored: boolean }
  | { readonly type: 'manifest.stored' }
  /** The peer has brought nothing in time. */
  | { readonly type: 'patience.over' };
