/** Provides the machines of files with their actors. */
import { deployActor } from '../../actors/resources.ts';
import { fetchMachine } from '../machine/fetch-machine.ts';
import { filesMachine } from '../machine/files-machine.ts';
import { checkRoomActor } from './block-room.ts';
import { fileKeeperActor } from './file-keeper.ts';
import { fileServerActor } from './file-server.ts';
import * as holders from './find-holder.ts';
import { receiveBlocksActor } from './receive-blocks.ts';

export function provideFiles() {
  const fetch = fetchMachine.provide({
    actors: {
      checkRoom: deployActor(checkRoomActor),
      seekHolder: deployActor(holders.seekHolderActor),
      askPeer: deployActor(holders.askPeerActor),
      receiveBlocks: deployActor(receiveBlocksActor),
      awaitPeer: deployActor(holders.awaitPeerActor),
      watchLinks: deployActor(holders.watchLinksActor),
      declineRelaying: deployActor(holders.declineRelayingActor),
    },
  });
  return filesMachine.provide({
    actors: { fetch, fileKeeper: deployActor(fileKeeperActor), fileServer: deployActor(fileServerActor) },
  });
}
