/**
 * A turn is the broadcast tree's handling of one event. The tree's parts change the turn's copy of the state
 * and add to its outputs, so the state that was passed in stays as it was.
 */

import { isLater } from '../payload/payload-order.ts';
import type { VersionId, Writable } from '../types.ts';
import { linkOf, type TreeLink, type TreeOutput, type TreeState } from './tree-state.ts';

export const noVersion: VersionId = { seq: 0, hash: '' };

export class Turn {
  readonly state: Writable<TreeState>;
  readonly outputs: TreeOutput[] = [];

  constructor(state: TreeState) {
    this.state = { ...state };
  }

  link(linkId: string): TreeLink | undefined {
    return linkOf(this.state, linkId);
  }

  source(): TreeLink | undefined {
    return linkOf(this.state, this.state.source);
  }

  isBehind({ theirs }: TreeLink): boolean {
    return isLater(theirs, this.state.newest.version);
  }

  /**
   * Records that the peer has `version`, unless it is known to have a later one. A peer never returns to an
   * earlier version while its link is open.
   */
  noteHeld(linkId: string, version: VersionId): void {
    const link = this.link(linkId);
    if (link !== undefined && !isLater(link.theirs, version)) this.edit(link).theirs = version;
  }

  update(linkId: string, changes: Partial<TreeLink>): void {
    const link = this.link(linkId);
    if (link !== undefined) Object.assign(this.edit(link), changes);
  }

  /** Replaces the link in this turn's state with a copy, and returns the copy for the caller to change. */
  edit(link: TreeLink): Writable<TreeLink> {
    const copy = { ...link };
    this.state.links = this.state.links.map((known) => (known === link ? copy : known));
    return copy;
  }

  change(changes: Partial<TreeState>): void {
    Object.assign(this.state, changes);
  }
}

export function hasLongPayloads({ newest, announceFirstBytes }: TreeState): boolean {
  return newest.lineBytes > announceFirstBytes;
}
