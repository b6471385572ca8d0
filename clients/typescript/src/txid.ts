// Transaction IDs. Outside this package they are text: "view.seqno".

export interface TxID {
  view: bigint
  seqno: bigint
  /** Without leading zeros. */
  text: string
}

export function parseTxID(text: unknown): TxID {
  const parts = typeof text === 'string' ? /^0*([1-9]\d{0,19})\.0*([1-9]\d{0,19})$/.exec(text) : null
  if (!parts || BigInt(parts[1]) >> 64n || BigInt(parts[2]) >> 64n) {
    throw new TypeError(`transaction ID ${JSON.stringify(String(text).slice(0, 60))}: want <view>.<seqno>`)
  }
  return { view: BigInt(parts[1]), seqno: BigInt(parts[2]), text: `${parts[1]}.${parts[2]}` }
}
