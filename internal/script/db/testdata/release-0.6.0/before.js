const t = table("orders", {
  key: (r) => [r.shop, r.id],
  indexes: { shop: (r) => r.shop },
})
