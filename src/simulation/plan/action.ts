/**
 * What is done to a simulated grove, as data: a plan is a list of actions, each at its time. A plan can be printed, read
 * back, played again, and made smaller until only what matters is left. Nodes go by their numbers; 0 leads first.
 */

import type { StoreDamage } from '../world/damaged-store.ts';
import type { CrashPoint } from '../world/simulated-disk.ts';
import type { FileInstruction } from './file-instructions.ts';
import type { HubInstruction } from './hub-instructions.ts';
import type { LevelInstruction } from './level-instructions.ts';
import type { MachineInstruction } from './machine-instructions.ts';
import type { MistakeInstruction } from './mistake-instructions.ts';
import type { RescueInstruction } from './rescue-instructions.ts';
import type { SecretInstruction } from './secret-instructions.ts';
import type { ServiceInstruction } from './service-instructions.ts';
import type { SignerInstruction } from './signer-instructions.ts';

/** How a lying member breaks the protocol. */
export type Lie =
  /** Sends payloads again that are long past. */
  | 'replay'
  /** Sends payloads that the leader did not sign. */
  | 'forge'
  /** As the leader, signs two payloads under one number. */
  | 'fork'
  /** Sends lines that are no messages. */
  | 'garbage'
  /** Sends no payload on. */
  | 'silence'
  /** Says nothing but its greeting. */
  | 'mute'
  /** Sends as many addresses without a node behind them as a message may hold. */
  | 'flood'
  /** Says everything a dozen times. */
  | 'echo'
  /** Claims numbers that nobody has published. */
  | 'boast'
  /** Says hello under other members' names. */
  | 'impersonate'
  /** Sends its peers a false `abort` with the reason `revoked`. */
  | 'expel'
  /** Takes over with forged grants. */
  | 'usurp'
  /** Sends reports that other members never made, or made long ago. */
  | 'misreport'
  /** As a removed node, claims to hold nothing, or the version before the newest. */
  | 'understate'
  /** With the leader's key, signs a payload with an unknown field. */
  | 'extend';

/** Those of any member; only a leader can fork. */
export const memberLies = [
  'replay',
  'forge',
  'garbage',
  'silence',
  'mute',
  'flood',
  'echo',
  'boast',
  'impersonate',
  'expel',
  'usurp',
  'misreport',
] as const satisfies readonly Lie[];

export const lies = [...memberLies, 'fork', 'understate', 'extend'] as const satisfies readonly Lie[];

export type Instruction =
  /** The leader sets a param. */
  | {
      readonly do: 'publish';
      readonly value: string;
      readonly name?: string;
      /** Another node than the newest leader, which may believe that it leads. */
      readonly node?: number;
      /** After this time the leader must know from reports that every member it can reach has the payload. */
      readonly heardWithinMs?: number;
    }
  | { readonly do: 'unset'; readonly name: string }
  | SecretInstruction
  | LevelInstruction
  | MistakeInstruction
  | RescueInstruction
  | HubInstruction
  | ServiceInstruction
  | MachineInstruction
  | SignerInstruction
  | FileInstruction
  | { readonly do: 'invite'; readonly node: number }
  /** `by`: another node than the newest leader, which may believe that it leads. */
  | { readonly do: 'revoke'; readonly node: number; readonly by?: number }
  | { readonly do: 'join'; readonly node: number; readonly through: readonly number[] }
  | { readonly do: 'leave'; readonly node: number }
  /** The leader names the node as a standby, or takes that back. */
  | { readonly do: 'standby'; readonly node: number; readonly off?: boolean; readonly by?: number }
  /** The leader gives the grove to the node. */
  | { readonly do: 'hand-over'; readonly node: number }
  /** The node takes the grove over, with its grant or with the recovery key. */
  | { readonly do: 'take-over'; readonly node: number; readonly recovery?: boolean }
  /** The leader names the recovery key. */
  | { readonly do: 'recovery-key' }
  /** The node, which was outside, becomes a second one with the key and the disk of another: that one's key was stolen. */
  | { readonly do: 'steal'; readonly node: number; readonly from: number }
  /** The node, in whoever's hands it is, removes every other member from the grove. */
  | { readonly do: 'remove-everybody'; readonly node: number }
  /** Kills the process now, or when it reaches `point` after passing it `after` times. */
  | { readonly do: 'crash'; readonly node: number; readonly point?: CrashPoint; readonly after?: number }
  | { readonly do: 'stop' | 'start'; readonly node: number }
  /** These machines are off at once: processes die, and disks lose what was not flushed yet. */
  | { readonly do: 'power-cut'; readonly nodes: readonly number[] }
  /** Splits the network. Nodes in different parts cannot reach each other; unlisted nodes form one more part. */
  | { readonly do: 'partition'; readonly parts: readonly (readonly number[])[] }
  /** Drops what `from` sends to `to`; the opposite direction works. */
  | { readonly do: 'cut-one-way'; readonly from: readonly number[]; readonly to: readonly number[] }
  | { readonly do: 'mend' }
  /** Breaks this share of the open links at once. Both ends notice. */
  | { readonly do: 'break-links'; readonly share: number }
  | {
      readonly do: 'conditions';
      readonly latencyMs?: number;
      readonly loss?: number;
      readonly duplication?: number;
      readonly jitter?: number;
      readonly bytesPerMs?: number | null;
    }
  | { readonly do: 'clock'; readonly node: number; readonly skewMs: number }
  | { readonly do: 'slow-disk'; readonly node: number; readonly commitMs: number }
  | { readonly do: 'full-disk'; readonly node: number; readonly full: boolean }
  /** Copies the node's disk. `restore` writes the copy back while the node is down. */
  | { readonly do: 'backup'; readonly node: number }
  /**
   * `recovers`, for the leader: members that hold its newest payload reach it before it publishes, so that it must not
   * use a number twice. `runsApps`: the apps are prepared as by `seedling-ctl restore`.
   */
  | {
      readonly do: 'restore';
      readonly node: number;
      readonly recovers?: boolean;
      readonly runsApps?: boolean;
      /** With `runsApps`: the disk still has the node's record. */
      readonly keepsRecord?: boolean;
    }
  /** The machine goes off, and its database is damaged. Nothing happens to the leader, which does not heal. */
  | { readonly do: 'damage-store'; readonly node: number; readonly how: StoreDamage }
  | { readonly do: 'lie'; readonly node: number; readonly how: Lie }
  | { readonly do: 'strict-window'; readonly node: number; readonly on: boolean }
  | TokenInstruction
  | AppInstruction;

/** What is done with an enrolment token. `token` is its name in the plan. */
export type TokenInstruction =
  /** The leader makes a token: by default for one machine and five minutes. */
  | { readonly do: 'token'; readonly token: string; readonly uses?: number; readonly seconds?: number }
  | { readonly do: 'withdraw-token'; readonly token: string }
  /** The node, which is outside, asks the node that made the token, and joins if it is admitted. */
  | { readonly do: 'enrol'; readonly token: string; readonly node: number };

/** What an operator does with an app, and how the app's commands behave. */
export type AppInstruction =
  /**
   * An app with these params and an `on_change` command. `installs`: it also has an `install` command, which runs
   * first. `confirms`: it writes `greeting` into two files, its check fails for a value that begins with `refused`, and its
   * probe for one that begins with `wrong`. `secrets`: further params, which are passwords.
   */
  | (OfApp<'create-app'> & {
      readonly params: readonly string[];
      readonly secrets?: readonly string[];
      readonly installs?: boolean;
      readonly confirms?: boolean;
      readonly window?: string;
    })
  /** The node is killed or loses power after so many steps of changes and undos, and starts again half a second later. */
  | (OfApp<'crash-in-change'> & { readonly after: number; readonly power: boolean })
  | OfApp<'install-app' | 'remove-app'>
  /** The leader asks the node to restart the app. */
  | OfApp<'restart-app'>
  /** From now on the param follows this param of the grove. */
  | (OfApp<'map'> & { readonly param: string; readonly to: string })
  | (OfApp<'unmap' | 'unset-app'> & { readonly param: string })
  | (OfApp<'set-app'> & { readonly param: string; readonly value: string })
  /**
   * From now on the app's commands take `ms` milliseconds. The next `fails` of them fail; with `hangs` they run into
   * their time limit.
   */
  | (OfApp<'commands'> & { readonly ms?: number; readonly fails?: number; readonly hangs?: boolean });

interface OfApp<Instruction extends string> {
  readonly do: Instruction;
  readonly node: number;
  readonly app: string;
}

export type Action = Instruction & {
  /** Milliseconds after the grove has settled. */
  readonly at: number;
};

export type Plan = readonly Action[];
