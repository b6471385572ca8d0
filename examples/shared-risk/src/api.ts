// The bodies of the endpoints. The page imports these types too.

/** What members voted for with open_round. */
export interface Rules {
  round: string
  currency: string
  /** The values of each column. Groups come from these public lists, never from the rows. */
  columns: Record<string, string[]>
  cap_per_bank: number
  groups_per_bank: number
  minimum_banks: number
  epsilon_per_question: number
  questions_per_party: number
  /** Only sample banks submit. Their rows are invented, so questions cost no budget. */
  sample?: boolean
}

export interface Round extends Rules {
  number: number
  state: 'open' | 'closed'
}

export interface Party {
  role: 'bank' | 'regulator'
  name: string
}

export interface Overview {
  you: Party
  /** IDs of all users who act for the caller's party. */
  keys: string[]
  budget: { total: number; spent: number }
  /** The newest first, and sample rounds last. */
  rounds: (Round & { banks: string[]; questions_left: number })[]
}

/** A row as it leaves the service. amount is a decimal number, such as "1200.50". */
export type Row = Record<string, string>

export interface Rows {
  bank: string
  round: string
  version: number
  total: string
  rows: Row[]
}

export interface Submitted {
  version: number
  rows: number
  total: string
  /** How the file was read, and what was left out. */
  notes: string[]
}

export interface Question {
  by: string[]
  where: Record<string, string[]>
}

/** What a question would cost and how exact it would be. All of it follows from the rules. */
export interface Accuracy {
  epsilon: number
  /** 19 of 20 amounts have less noise than this. */
  margin: number
  /** A group is shown if its number of banks, with noise, reaches this. */
  threshold: number
}

export interface Preview extends Accuracy {
  question: Question
  groups: number
  repeated: boolean
}

export interface Asked {
  answer: string
  repeated: boolean
}

export interface Answer extends Accuracy {
  answer: string
  question: Question
  asked_by: string
  /** amount is in whole units of the currency, or null if the group is withheld. */
  groups: { group: string[]; amount: number | null }[]
}

export interface Opening {
  /** Each party counts its own openings from 1, so the number tells nothing about other parties. */
  opening: number
  round: string
  bank: string
  /** The version of the bank's file that was opened. */
  version: number
  regulator: string
  user: string
  purpose: string
  /** From the clock of a node, which its operator sets. */
  time: string
}
