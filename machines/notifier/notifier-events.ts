/** The events of the notifier. None has the URL, or the text of a message. */

/** The answer of the action `look`. */
export type NewsLooked = { readonly type: 'news.looked'; readonly isDue: boolean };

/** From the actor `post`. `cause`: a status or the code of a network error. */
export type PostEnded =
  | { readonly type: 'post.accepted' }
  | { readonly type: 'post.failed'; readonly cause: string };
