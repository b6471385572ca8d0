const counters = ccf.kv.counters

function current(name) {
  const value = counters.get(ccf.strToBuf(name))
  return value === undefined ? 0 : ccf.bufToJsonCompatible(value)
}

// Adds the body's "by", or 1. The claims are the text NAME=VALUE.
export function increment(request) {
  const { name } = request.params
  const { caller } = request
  const text = caller?.cose ? ccf.bufToStr(caller.cose.content) : request.body.text()
  const value = current(name) + (JSON.parse(text || '{}')?.by ?? 1)
  counters.set(ccf.strToBuf(name), ccf.jsonCompatibleToBuf(value))
  ccf.rpc.setClaimsDigest(ccf.crypto.digest('SHA-256', ccf.strToBuf(`${name}=${value}`)))
  return { body: { value, caller: caller?.jwt?.payload.sub ?? caller?.id } }
}

export function read(request) {
  return { body: { value: current(request.params.name) } }
}

export function mayFollow() {
  return { body: {} }
}
