/**
 * Places for the charts that must fit a laptop's screen with the words on their arrows.
 *
 * An automatic layout of the supervisor is more than twice as wide as the screen. So these tables say where
 * each state stands and where each arrow runs, in pixels. States, arrows and words still come from the
 * machine: when it has a state or an arrow that its table lacks, the chart is laid out automatically, and
 * `test/inspector/charts.test.ts` fails.
 */

interface Arrangement {
  /** By the path of a state; '' is the machine. */
  readonly states: {
    readonly [path: string]: readonly [x: number, y: number, width: number, height: number];
  };
  /** The centres of the marks `initial:PATH` and `any:PATH`. */
  readonly marks: { readonly [id: string]: readonly [x: number, y: number] };
  /**
   * By `FROM → TO`, as `x,y` of each corner. The label is centred on the segment marked with `|`, or else on
   * the first segment.
   */
  readonly arrows: { readonly [ends: string]: string };
  /**
   * The states that the machine passes when all goes well, in order. They and the arrows between them are
   * drawn bold.
   */
  readonly mainWay?: readonly string[];
}

/**
 * `deciding` is in the middle: the states without a grove are on its left, and those with one on its right.
 */
const supervisor: Arrangement = {
  states: {
    '': [0, 0, 1026, 662],
    deciding: [410, 36, 82, 618],
    founding: [10, 36, 132, 54],
    changingGroves: [100, 136, 134, 28],
    outside: [10, 172, 82, 48],
    joining: [10, 272, 132, 72],
    returning: [10, 352, 112, 28],
    member: [756, 30, 262, 346],
    'member.leading': [764, 58, 120, 28],
    'member.following': [764, 94, 246, 142],
    'member.following.trusted': [800, 120, 202, 28],
    'member.following.suspectedRevoked': [800, 200, 202, 28],
    'member.takingOver': [764, 338, 246, 30],
    removed: [756, 416, 130, 48],
    leaving: [756, 508, 262, 36],
    revoked: [756, 588, 130, 48],
    healing: [256, 438, 69, 26],
    rejoining: [497, 186, 255, 104],
    'rejoining.asking': [517, 212, 61, 24],
    'rejoining.resting': [678, 212, 69, 24],
    failed: [310, 492, 80, 28],
    stopping: [10, 524, 164, 130],
    'stopping.flushing': [46, 550, 120, 28],
    'stopping.closing': [46, 620, 120, 28],
    stopped: [310, 618, 92, 32],
  },
  marks: {
    'initial:': [451, 12],
    'initial:member': [960, 66],
    'initial:member.following': [776, 134],
    'initial:rejoining': [505, 224],
    'initial:stopping': [22, 564],
    'any:': [47, 484],
  },
  arrows: {
    'initial: → deciding': '451,18 451,36',
    'deciding → outside': '410,184 92,184',
    'deciding → changingGroves': '410,150 234,150',
    'deciding → returning': '410,362 122,362',
    'deciding → member.leading': '492,74 764,74',
    'deciding → member.following': '492,104 764,104',
    'deciding → removed': '492,428 756,428',
    'deciding → revoked': '492,600 756,600',
    'outside → founding': '32,172 32,90',
    'outside → joining': '32,220 32,272',
    'outside → deciding': '92,208 410,208',
    'changingGroves → founding': '126,136 126,90',
    'changingGroves → joining': '126,164 126,222 | 126,272',
    'founding → deciding': '142,63 410,63',
    'joining → deciding': '142,308 410,308',
    'returning → deciding': '100,380 100,394 | 410,394',
    'initial:member → member.following': '960,72 960,94',
    'initial:member.following → member.following.trusted': '782,134 800,134',
    'member.following.trusted → member.following.suspectedRevoked': '824,148 824,200',
    'member.following.suspectedRevoked → member.following.trusted': '944,200 944,148',
    'member.following → member.takingOver': '887,236 887,338',
    'member.takingOver → deciding': '764,353 492,353',
    'member → deciding': '756,48 492,48',
    'member → leaving': '964,376 964,508',
    'removed → member.takingOver': '850,416 850,376 850,368',
    'removed → deciding': '756,452 492,452',
    'removed → leaving': '820,464 820,508',
    'revoked → deciding': '756,624 492,624',
    'revoked → leaving': '820,588 820,544',
    'leaving → deciding': '756,526 492,526',
    'any: → healing': '20,473 20,444 | 256,444',
    'healing → deciding': '285,438 285,425 | 410,425',
    'deciding → rejoining': '492,130 736,130 736,186',
    'rejoining → deciding': '722,186 722,163 | 492,163',
    'rejoining → joining': '497,244 410,244 | 170,244 170,280 142,280',
    'rejoining → leaving': '748,290 748,490 | 790,490 790,508',
    'initial:rejoining → rejoining.asking': '511,224 517,224',
    'rejoining.asking → rejoining.resting': '578,224 678,224',
    'rejoining.resting → rejoining.asking': '736,236 736,262 | 532,262 532,236',
    'any: → failed': '72,495 72,506 | 310,506',
    'failed → healing': '380,492 380,478 | 270,478 270,464',
    'any: → stopping': '47,495 47,524',
    'initial:stopping → stopping.flushing': '28,564 46,564',
    'stopping.flushing → stopping.closing': '92,578 92,620',
    'stopping.flushing → stopped': '166,566 176,566 | 382,566 382,618',
    'stopping.closing → stopped': '166,634 310,634',
    'stopping → stopped': '174,538 394,538 394,618',
  },
};

const dialLoop: Arrangement = {
  states: {
    '': [0, 0, 830, 530],
    members: [8, 28, 582, 494],
    'members.inRound': [40, 104, 542, 312],
    'members.inRound.looking': [80, 130, 80, 278],
    'members.suspected': [40, 474, 290, 40],
    waysIn: [598, 28, 224, 494],
    'waysIn.unused': [612, 104, 196, 32],
    'waysIn.asking': [612, 240, 196, 32],
    'members.inRound.dialling': [420, 130, 154, 42],
    'members.inRound.content': [420, 177, 154, 42],
    'members.inRound.resting': [420, 224, 154, 42],
    'members.inRound.savingTraffic': [420, 271, 154, 42],
    'members.inRound.withoutAddresses': [420, 318, 154, 42],
    'members.inRound.awaitingRound': [420, 365, 154, 42],
  },
  marks: { 'initial:members': [20, 124], 'initial:members.inRound': [54, 150], 'initial:waysIn': [710, 70] },
  arrows: {
    'initial:members → members.inRound': '26,124 40,124',
    'initial:members.inRound → members.inRound.looking': '60,150 80,150',
    'members.inRound → members.inRound': '170,104 170,70 | 470,70 470,104',
    'members.inRound → members.suspected': '150,416 | 150,450 150,474',
    'members.suspected → members.inRound': '310,474 310,448 | 560,448 560,416',
    'members.suspected → members.suspected': '330,486 | 582,486 582,506 330,506',
    'initial:waysIn → waysIn.unused': '710,76 710,104',
    'waysIn.unused → waysIn.asking': '656,136 656,240',
    'waysIn.asking → waysIn.unused': '760,240 760,136',
    'waysIn.asking → waysIn.asking': '640,272 640,320 | 780,320 780,272',
    'members.inRound.looking → members.inRound.dialling': '160,140 420,140',
    'members.inRound.dialling → members.inRound.looking': '420,162 160,162',
    'members.inRound.looking → members.inRound.content': '160,187 420,187',
    'members.inRound.content → members.inRound.looking': '420,209 160,209',
    'members.inRound.looking → members.inRound.resting': '160,234 420,234',
    'members.inRound.resting → members.inRound.looking': '420,256 160,256',
    'members.inRound.looking → members.inRound.savingTraffic': '160,281 420,281',
    'members.inRound.savingTraffic → members.inRound.looking': '420,303 160,303',
    'members.inRound.looking → members.inRound.withoutAddresses': '160,328 420,328',
    'members.inRound.withoutAddresses → members.inRound.looking': '420,350 160,350',
    'members.inRound.looking → members.inRound.awaitingRound': '160,375 420,375',
    'members.inRound.awaitingRound → members.inRound.looking': '420,397 160,397',
  },
};

/**
 * The main way is the top row. Undoing is below it, a trial to the right of that, and what may happen in any
 * phase at the right edge.
 */
const app: Arrangement = {
  mainWay: ['settled', 'changing', 'probation', 'settled'],
  states: {
    '': [0, 0, 1030, 652],
    settled: [14, 40, 106, 550],
    changing: [330, 84, 130, 44],
    probation: [640, 40, 136, 88],
    repairing: [910, 126, 104, 30],
    undoing: [330, 230, 130, 96],
    undone: [330, 366, 130, 48],
    mending: [330, 466, 130, 54],
    baking: [680, 330, 96, 50],
    promoted: [330, 536, 130, 28],
    resuming: [740, 540, 84, 30],
    stopped: [936, 540, 76, 30],
  },
  marks: { 'initial:': [782, 592], 'any:': [976, 420] },
  arrows: {
    'settled → changing': '120,106 330,106',
    'changing → probation': '460,106 640,106',
    'probation → settled': '640,58 120,58',
    'probation → repairing': '776,58 1004,58 1004,126',
    'repairing → probation': '930,126 930,106 | 776,106',
    'changing → undoing': '356,128 356,230',
    'probation → undoing': '662,128 662,248 | 460,248',
    'probation → baking': '770,128 770,200 | 770,280 770,330',
    'baking → undoing': '680,344 | 500,344 500,316 460,316',
    'baking → promoted': '700,380 700,550 | 460,550',
    'promoted → settled': '330,550 120,550',
    'settled → baking': '120,578 330,578 722,578 722,380',
    'undoing → settled': '330,270 120,270',
    'undoing → undone': '395,326 395,366',
    'undone → settled': '330,390 120,390',
    'undone → undone': '460,380 672,380 672,404 460,404',
    'undone → mending': '360,414 360,466',
    'mending → undone': '460,490 660,490 660,440 440,440 440,414',
    'settled → mending': '120,472 330,472',
    'mending → settled': '330,508 120,508',
    'any: → baking': '976,409 976,356 | 776,356',
    'any: → undoing': '976,409 976,292 | 770,292 460,292',
    'any: → changing': '976,409 976,204 | 770,204 444,204 444,128',
    'any: → repairing': '976,409 976,204 | 976,156',
    'any: → stopped': '952,431 952,540',
    'any: → settled': '1009,420 1022,420 1022,616 700,616 | 460,616 67,616 67,590',
    'stopped → resuming': '936,555 824,555',
    'initial: → resuming': '782,586 782,570',
    'resuming → any:': '782,540 782,420 943,420',
  },
};

/**
 * A candidate goes from `idle` on the left to `verifying` on the right, and returns through one of the states
 * between them.
 */
const applier: Arrangement = {
  mainWay: ['idle', 'verifying', 'storing', 'idle'],
  states: {
    '': [0, 0, 920, 600],
    idle: [10, 36, 66, 554],
    verifying: [804, 36, 106, 440],
    degraded: [350, 96, 140, 36],
    storing: [350, 180, 140, 40],
    keepingEvidence: [350, 286, 140, 36],
    parking: [350, 344, 140, 30],
    refusing: [350, 390, 140, 30],
    rereading: [350, 482, 140, 76],
  },
  marks: { 'initial:': [530, 520], 'any:': [420, 580] },
  arrows: {
    'idle → verifying': '76,58 804,58',
    'verifying → storing': '804,206 490,206',
    'storing → idle': '350,200 76,200',
    'storing → degraded': '380,180 380,132',
    'degraded → storing': '490,114 750,114 750,156 470,156 470,180',
    'degraded → idle': '350,114 76,114',
    'verifying → keepingEvidence': '804,304 490,304',
    'keepingEvidence → storing': '420,286 420,220',
    'keepingEvidence → idle': '350,304 76,304',
    'verifying → parking': '804,359 490,359',
    'parking → idle': '350,359 76,359',
    'verifying → refusing': '804,405 490,405',
    'refusing → idle': '350,405 76,405',
    'verifying → idle': '804,452 490,452 76,452',
    'idle → rereading': '76,492 350,492',
    'rereading → idle': '350,546 76,546',
    'initial: → rereading': '524,520 490,520',
    'any: → idle': '387,580 76,580',
  },
};

/** The main way is the top row. The ways back from a peer are below it. */
const fetch: Arrangement = {
  mainWay: ['checkingRoom', 'seeking', 'fromPeer.receiving'],
  states: {
    '': [0, 0, 950, 530],
    checkingRoom: [10, 64, 136, 456],
    seeking: [280, 64, 110, 44],
    relinking: [440, 150, 92, 56],
    choosing: [280, 250, 110, 60],
    resting: [280, 360, 110, 40],
    lackingRoom: [370, 464, 110, 56],
    fromPeer: [670, 34, 270, 486],
    'fromPeer.receiving': [700, 64, 226, 44],
    'fromPeer.asking': [700, 220, 80, 100],
    'fromPeer.waiting': [846, 220, 80, 100],
  },
  marks: { 'initial:': [78, 38], 'initial:fromPeer': [682, 236] },
  arrows: {
    'initial: → checkingRoom': '78,44 78,64',
    'checkingRoom → seeking': '146,86 280,86',
    'seeking → fromPeer.receiving': '390,86 670,86 700,86',
    'seeking → choosing': '296,108 296,170 | 296,250',
    'relinking → seeking': '520,150 520,128 | 330,128 330,108',
    'fromPeer → relinking': '670,164 532,164',
    'relinking → fromPeer': '532,194 670,194',
    'choosing → fromPeer': '390,260 670,260',
    'fromPeer → choosing': '670,298 390,298',
    'choosing → resting': '335,310 335,360',
    'resting → checkingRoom': '280,380 146,380',
    'fromPeer → checkingRoom': '670,430 390,430 146,430',
    'fromPeer → lackingRoom': '670,492 480,492',
    'checkingRoom → lackingRoom': '146,478 370,478',
    'lackingRoom → checkingRoom': '370,506 146,506',
    'initial:fromPeer → fromPeer.asking': '688,236 700,236',
    'fromPeer.asking → fromPeer.receiving': '740,220 740,108',
    'fromPeer.receiving → fromPeer.waiting': '880,108 880,220',
    'fromPeer.asking → fromPeer.waiting': '750,320 750,356 | 876,356 876,320',
    'fromPeer.waiting → fromPeer.asking': '906,320 906,396 | 720,396 720,320',
  },
};

/** By the id of the machine. */
export const arrangements: { readonly [machine: string]: Arrangement } = {
  supervisor,
  dialLoop,
  app,
  applier,
  fetch,
};
