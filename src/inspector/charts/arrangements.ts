/**
 * Places for the charts that must fit a laptop's screen with the words on their arrows.
 *
 * An automatic layout of the supervisor is more than twice as wide as the screen. So these tables say where each state stands and
 * where each arrow runs, in pixels. States, arrows and words still come from the machine: when it has a state or an arrow that its
 * table lacks, the chart is laid out automatically, and `test/inspector/charts.test.ts` fails.
 */

export interface Arrangement {
  /** By the path of a state; '' is the machine. */
  readonly states: {
    readonly [path: string]: readonly [x: number, y: number, width: number, height: number];
  };
  /** The centres of the marks `initial:PATH` and `any:PATH`. */
  readonly marks: { readonly [id: string]: readonly [x: number, y: number] };
  /** By `FROM → TO`, as `x,y` of each corner. The label is centred on the segment marked with `|`, or else on the first segment. */
  readonly arrows: { readonly [ends: string]: string };
}

/** `deciding` is in the middle: the states without a grove are on its left, and those with one on its right. */
const supervisor: Arrangement = {
  states: {
    '': [0, 0, 1026, 644],
    deciding: [410, 36, 82, 600],
    founding: [10, 36, 132, 54],
    changingGroves: [100, 136, 134, 28],
    outside: [10, 172, 82, 48],
    joining: [10, 272, 132, 72],
    returning: [10, 356, 112, 66],
    member: [756, 30, 262, 346],
    'member.leading': [764, 58, 120, 28],
    'member.following': [764, 94, 246, 142],
    'member.following.trusted': [800, 120, 202, 28],
    'member.following.suspectedRevoked': [800, 200, 202, 28],
    'member.takingOver': [764, 338, 246, 30],
    removed: [756, 416, 130, 48],
    leaving: [756, 508, 262, 36],
    revoked: [756, 588, 130, 48],
    healing: [228, 424, 62, 28],
    rejoining: [504, 186, 246, 104],
    'rejoining.asking': [524, 212, 58, 24],
    'rejoining.resting': [684, 212, 62, 24],
    failed: [310, 474, 80, 28],
    stopping: [10, 506, 164, 130],
    'stopping.flushing': [46, 532, 120, 28],
    'stopping.closing': [46, 602, 120, 28],
    stopped: [310, 600, 92, 32],
  },
  marks: {
    'initial:': [451, 12],
    'initial:member': [960, 66],
    'initial:member.following': [776, 134],
    'initial:rejoining': [511, 224],
    'initial:stopping': [22, 546],
    'any:': [47, 454],
  },
  arrows: {
    'initial: → deciding': '451,18 451,36',
    'deciding → outside': '410,184 92,184',
    'deciding → changingGroves': '410,150 234,150',
    'deciding → returning': '410,366 122,366',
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
    'returning → deciding': '122,402 410,402',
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
    'any: → healing': '20,443 20,433 | 228,433',
    'healing → deciding': '290,440 410,440',
    'deciding → rejoining': '492,130 736,130 736,186',
    'rejoining → deciding': '722,186 722,163 | 492,163',
    'rejoining → joining': '504,244 410,244 | 170,244 170,280 142,280',
    'rejoining → leaving': '748,290 748,490 | 790,490 790,508',
    'initial:rejoining → rejoining.asking': '517,224 524,224',
    'rejoining.asking → rejoining.resting': '582,224 684,224',
    'rejoining.resting → rejoining.asking': '736,236 736,262 | 532,262 532,236',
    'any: → failed': '72,465 72,488 | 310,488',
    'any: → stopping': '47,465 47,506',
    'initial:stopping → stopping.flushing': '28,546 46,546',
    'stopping.flushing → stopping.closing': '92,560 92,602',
    'stopping.flushing → stopped': '166,548 176,548 | 382,548 382,600',
    'stopping.closing → stopped': '166,616 310,616',
    'stopping → stopped': '174,520 394,520 394,600',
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

/** `probation` is in the middle: the three ways into it are on its left, and what a passed one leads to is on its right. */
const app: Arrangement = {
  states: {
    '': [0, 0, 900, 530],
    settled: [36, 58, 92, 212],
    repairing: [290, 130, 104, 32],
    changing: [290, 206, 104, 64],
    undoing: [290, 326, 104, 64],
    probation: [540, 58, 100, 342],
    promoted: [784, 58, 96, 32],
    baking: [784, 160, 96, 32],
    undone: [768, 326, 80, 32],
    failing: [290, 456, 104, 32],
    held: [290, 494, 104, 28],
  },
  marks: { 'initial:': [14, 84], 'any:': [82, 472] },
  arrows: {
    'initial: → settled': '20,84 36,84',
    'settled → repairing': '128,146 290,146',
    'settled → changing': '128,222 290,222',
    'changing → settled': '290,254 128,254',
    'repairing → probation': '394,146 540,146',
    'changing → probation': '394,238 540,238',
    'changing → undoing': '342,270 342,326',
    'undoing → probation': '394,342 540,342',
    'probation → undoing': '540,374 394,374',
    'probation → settled': '540,84 128,84',
    'probation → baking': '640,176 784,176',
    'probation → undone': '640,342 768,342',
    'probation → failing': '590,400 590,472 | 394,472',
    'baking → promoted': '820,160 820,90',
    'baking → undoing': '866,192 866,412 | 620,412 380,412 380,390',
    'promoted → settled': '832,58 832,40 | 82,40 82,58',
    'failing → undoing': '316,456 316,408 316,390',
    'any: → settled': '82,461 82,270',
    'any: → failing': '115,472 290,472',
    'any: → held': '82,483 82,508 | 290,508',
  },
};

/** By the id of the machine. */
export const arrangements: { readonly [machine: string]: Arrangement } = { supervisor, dialLoop, app };
