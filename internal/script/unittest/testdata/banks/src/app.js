const loaded = Date.now();

export const now = () => ({ body: [Date.now(), new Date().getTime(), loaded] });

export function mayFollow(request) {
  return { statusCode: request.caller.data?.bank ? 200 : 403 };
}

export function toEvent(request, change) {
  const own = change.writes
    .filter((write) => write.value !== undefined)
    .map((write) => ccf.bufToJsonCompatible(write.value))
    .filter((invoice) => invoice.bank === request.caller.data.bank);
  return own.length > 0 ? own : undefined;
}

let calls = 0;
const cases = {
  count: () => ++calls,
  sizes: (change) => change.writes.map((w) => [w.map, ccf.bufToStr(w.key), w.value?.byteLength ?? "deleted"]),
  id: (change) => change.transactionId,
  roles: () => ccf.kv.roles.size,
  null: () => null,
  throw: () => JSON.parse("{"),
  write: () => ccf.kv.roles.clear(),
  function: () => () => 1,
  bigint: () => 1n,
  pending: () => new Promise(() => {}),
  unawaited: () => void Promise.reject(new Error("late")),
  memory: () => new ArrayBuffer(200 << 20),
};

export async function odd(request, change) {
  await 0;
  return cases[request.query](change);
}
