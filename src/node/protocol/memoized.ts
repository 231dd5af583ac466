/**
 * Caches the results of a function whose argument is an immutable object. A result is kept for as long as its
 * argument lives. This works well for payloads, because successive payloads share the objects of their
 * unchanged parts.
 */
export function memoized<Key extends object, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const results = new WeakMap<Key, Result>();
  return (key) => getOrInsert(results, key, compute);
}

/** Returns the map's value for `key`. If there is none, it is computed and stored first. */
export function getOrInsert<Key, Value>(
  map: Pick<Map<Key, Value>, 'get' | 'has'> & { set(key: Key, value: Value): unknown },
  key: Key,
  compute: (key: Key) => NoInfer<Value>,
): Value {
  const known = map.get(key);
  if (known !== undefined || map.has(key)) return known as Value;
  const value = compute(key);
  map.set(key, value);
  return value;
}
