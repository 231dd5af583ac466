/**
 * Caches a function of an object that never changes, for as long as that object lives. Successive payloads
 * share their unchanged parts.
 */
export function memoized<Key extends object, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const results = new WeakMap<Key, Result>();
  return (key) => getOrInsert(results, key, compute);
}

/** The value at `key`, which is computed and stored if the map has none. */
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
