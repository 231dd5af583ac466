/** The frame of a view: its heading, a count, and its main actions. */
import type { ComponentChildren } from 'preact';
import { addressOf } from '../app/route.ts';
import { serverQuery } from '../data/node.ts';
import type { StatusInGrove } from '../grove/leader-only.tsx';
import { Loaded } from './loaded.tsx';

export interface ViewProps {
  readonly title: string;
  readonly count?: number | string | undefined;
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function View({ title, count, actions, children }: ViewProps) {
  return (
    <div class="view">
      <header class="view-head">
        <h1>
          {title} {count !== undefined && <span class="count">{count}</span>}
        </h1>
        {actions !== undefined && <div class="section-actions">{actions}</div>}
      </header>
      {children}
    </div>
  );
}

interface InGroveProps {
  readonly title: string;
  readonly children: (status: StatusInGrove) => ComponentChildren;
}

/** For a view that only a member of a grove has. */
export function InGrove({ title, children }: InGroveProps) {
  const status = serverQuery.value.value?.grove;
  if (status?.is_member === true) return <>{children(status)}</>;
  return (
    <View title={title}>
      <Loaded of={serverQuery} what="this node">
        {() => (
          <p class="empty">
            This node is in no grove. <a href={addressOf('overview')}>Join or found one</a>.
          </p>
        )}
      </Loaded>
    </View>
  );
}
