/** The progress of reading and uploading sources, for a person. */
import { sizeText } from '../../protocol/index.ts';
import { type Output, safe } from '../output.ts';

export function progressOf({ progress }: Pick<Output, 'progress'>, activity: string) {
  return (doneBytes: number, totalBytes: number): void =>
    progress?.(
      `${safe(activity)}: ${Math.floor((100 * doneBytes) / totalBytes)}% of ${sizeText(totalBytes)}`,
    );
}
