/**
 * The code blocks of a page, for tests that run them in order. The first line of a block is a comment that
 * says where it belongs.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

export class PageBlocks {
  #path;
  #left;

  /** @param {string} path from the project's root */
  constructor(path) {
    const page = readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
    this.#path = path;
    this.#left = [...page.matchAll(/^```.*\n([\s\S]*?)^```/gm)].map(([, text = '']) => text);
  }

  /**
   * Takes the first block that begins with this comment, and returns it without the comment.
   *
   * @param {string} comment
   */
  take(comment) {
    return this.takeAfter(`# ${comment}\n`);
  }

  /** Takes the first code block with a Node shebang. */
  takeScript() {
    return this.takeAfter('#!/usr/bin/env node\n');
  }

  /** @param {string} head */
  takeAfter(head) {
    const index = this.#left.findIndex((block) => block.startsWith(head));
    assert.notEqual(index, -1, `${this.#path} has no further block that begins with ${head}`);
    return this.#left.splice(index, 1).join('').slice(head.length);
  }

  assertAllTaken() {
    assert.deepEqual(this.#left, [], `every block of ${this.#path} has run`);
  }
}
