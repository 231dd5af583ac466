/**
 * Completes an object that a program wrote against an earlier release. The result reads each member from `given`, and from
 * `standIns` where `given` lacks it. `replaced` wins over both. Methods run on `given`, so a class keeps its private fields.
 */
export function completed<Given extends object, StandIns extends object, Replaced extends object = object>(
  given: Given,
  standIns: StandIns,
  replaced?: Replaced,
): Given & StandIns & Replaced {
  const isWhole =
    Object.keys(standIns).every((name) => Reflect.get(given, name) !== undefined) &&
    Object.entries(replaced ?? {}).every(([name, member]) => Reflect.get(given, name) === member);
  const get = (own: object, name: string | symbol): unknown => {
    const member: unknown = Reflect.get(replaced ?? {}, name) ?? Reflect.get(given, name);
    return typeof member === 'function' ? member.bind(given) : (member ?? Reflect.get(own, name));
  };
  const whole = isWhole
    ? given
    : new Proxy({ ...standIns, ...given, ...replaced }, { get: (_, name) => get(standIns, name) });
  return whole as Given & StandIns & Replaced;
}
