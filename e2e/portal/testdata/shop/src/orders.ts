// The application of apps.mjs. Its fault: an order without a discount throws.
declare const ccf: any

interface Order {
  price: number
  discount?: { percent: number }
}

const totals = () => ccf.kv['public:totals']

export function put(request: any) {
  const order: Order = request.body.json()
  const percent = order.discount!.percent
  const total = { total: (order.price * (100 - percent)) / 100 }
  totals().set(ccf.strToBuf(request.params.id), ccf.jsonCompatibleToBuf(total))
  return { body: total }
}

export function remove(request: any) {
  totals().delete(ccf.strToBuf(request.params.id))
  return { statusCode: 204 }
}

export function who({ caller }: any) {
  return { body: { policy: caller?.policy, signed: caller?.cose && ccf.bufToStr(caller.cose.content) } }
}

class Declined extends Error {}

export function pay(request: any) {
  throw new Declined(`card ${request.params.card}`)
}
