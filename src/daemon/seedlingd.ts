#!/bin/sh
//usr/bin/env true; SEEDLING_HANGUP=ignored; trap SEEDLING_HANGUP=heard HUP; kill -HUP $$; trap - HUP; export SEEDLING_HANGUP; exec node --v8-pool-size=1 --disable-sigusr1 "$0" "$@"
/**
 * The program `seedlingd`. It handles stop signals from the first moment, because loading the node's modules
 * takes a while.
 *
 * The second line is a comment here and a command in a shell. Node forgets at its start which signals it was
 * told to ignore, so the shell tries SIGHUP first, tells the outcome in the environment, and becomes Node.
 * The first option is `helperThreadFlag` of `src/support/heap`. The second keeps the debugger shut while Node
 * starts, before this file can listen.
 */
import { ignoreLogSignals } from '../support/files/log-signals.ts';
import { keepHeapSmall } from '../support/heap/index.ts';
import { hearStops } from './program/stop-signals.ts';

ignoreLogSignals();
const stops = hearStops();
keepHeapSmall();
const { runDaemon } = await import('./program/run-daemon.ts');
await runDaemon(stops);
