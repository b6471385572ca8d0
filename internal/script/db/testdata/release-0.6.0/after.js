const t = table("orders", {
  key: (r) => [r.shop, r.id],
  version: 2,
  upgrade: { 1: (r) => ({ ...r, price: r.price * 100 }) },
  indexes: { shop: (r) => r.shop, id: { key: ["id"], unique: true } },
  sums: { total: { by: (r) => r.shop, of: (r) => r.price } },
})

const bill = (r) => t.put({ ...r, bills: (r.bills ?? 0) + 1 })

export const once = job({}, () => {})
export const billing = job({}, ({ cursor }) => {
  const page = t.list({ prefix: ["a"], after: cursor, limit: 30 })
  page.items.forEach(bill)
  return { cursor: page.cursor }
})
