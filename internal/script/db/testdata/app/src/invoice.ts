import type { StandardSchema } from 'synod:db'

export interface Invoice {
  seller: string
  number: number
  bank: string
  debtor: string
  due: string
  amount: { minor: number }
  state: 'open' | 'expired'
  until?: number
}

type Input = Omit<Invoice, 'state'> & Partial<Invoice>

export const Invoice: StandardSchema<Input, Invoice> = {
  '~standard': {
    validate(value) {
      const input = value as Input
      if (typeof input.due !== 'string') return { issues: [{ message: 'is missing', path: [{ key: 'due' }] }] }
      return { value: { state: 'open', ...input } }
    },
  },
}

export const invoice = (number: number): Input => ({
  seller: 'acme',
  number,
  bank: 'north',
  debtor: 'globex',
  due: '2030-01-31',
  amount: { minor: 100 },
})
