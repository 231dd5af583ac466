/** The params of the grove. */
import { historyQuery, paramsQuery } from '../data/node.ts';
import { Find } from '../grove/find.tsx';
import { Params } from '../grove/params.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { InGrove, View } from '../parts/view.tsx';

export function ParamsView() {
  return (
    <InGrove title="Params">
      {(status) => (
        <View title="Params">
          <Find placeholder="Find a param or a value" />
          <Loaded of={paramsQuery} what="the params">
            {() => (
              <Loaded of={historyQuery} what="the history">
                {() => <Params status={status} />}
              </Loaded>
            )}
          </Loaded>
        </View>
      )}
    </InGrove>
  );
}
