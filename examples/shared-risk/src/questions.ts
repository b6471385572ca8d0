// Questions and answers. Asking pays and stores the answer, but does not return it. A second
// request reads it, once the payment is committed.
import { ccf } from '@microsoft/ccf-app/global'
import { type Call, conflict, HttpError, hex, notFound, read, sha256, write } from 'kit/app'
import type { Answer, Asked, Preview, Question, Round } from './api'
import { answerCsv, wantsCsv } from './files/export'
import { caller, roundOf } from './parties'
import { pay } from './privacy/budget'
import { accuracy, noisySums, withheld } from './privacy/mechanism'
import { secureRandom } from './privacy/noise'
import { groupsOf, readQuestion } from './privacy/question'
import { all, answers, isCommitted, needCommitted, type Paid, questions, totals } from './tables'

const questionBytesMax = 16 << 10

function questionOf(call: Call): { round: Round; question: Question; id: string } {
  const round = roundOf(call)
  if (call.bytes().byteLength > questionBytesMax) {
    throw new HttpError(413, 'RequestBodyTooLarge', `A question can have ${questionBytesMax >> 10} KiB at most.`)
  }
  const question = readQuestion(round, call.json())
  return { round, question, id: hex(sha256(JSON.stringify(question))).slice(0, 32) }
}

/** Tells what a question would cost and how exact it would be. It reads no bank's data. */
export const preview = read(call => {
  const { round, question, id } = questionOf(call)
  const groups = groupsOf(round, question).cells.length
  const body: Preview = { question, groups, repeated: questions(round).has(id), ...accuracy(round, groups) }
  return { body }
})

export const ask = write(call => {
  ccf.enableMetricsLogging(false) // the duration depends on the noise, and logs are public
  const party = caller(call)
  const { round, question, id } = questionOf(call)
  const repeated = questions(round).has(id)
  if (!repeated) {
    if (round.state === 'open') {
      throw conflict(`The round ${round.round} is open, so its data can change. Ask after the members have closed it.`)
    }
    const banks = all(totals(round)).map(([, bytes]) => new Float64Array(bytes))
    if (banks.length < round.minimum_banks) {
      throw conflict(`Too few banks submitted in this round: ${banks.length}. The rules need ${round.minimum_banks}.`)
    }
    pay(round, party)
    const sums = noisySums(round, groupsOf(round, question).cells, banks, secureRandom())
    answers(round).set(id, BigInt64Array.from(sums).buffer)
    questions(round).set(id, { number: questions(round).size + 1, question, party: party.key, asked_by: party.name })
  }
  const body: Asked = { answer: id, repeated }
  return { statusCode: repeated ? 200 : 201, body }
})

function answerOf(round: Round, id: string, paid: Paid): Answer {
  const sums = new BigInt64Array(answers(round).get(id) as ArrayBuffer)
  return {
    answer: id,
    question: paid.question,
    asked_by: paid.asked_by,
    ...accuracy(round, sums.length),
    groups: groupsOf(round, paid.question).labels.map((group, i) => ({
      group,
      amount: sums[i] === withheld ? null : Number(sums[i]),
    })),
  }
}

export const answer = read(call => {
  const round = roundOf(call)
  const id = call.pathParams.answer
  const paid = questions(round).get(id)
  if (!paid) throw notFound('There is no such answer in this round. Ask the question again.')
  needCommitted(answers(round).getVersionOfPreviousWrite(id), 'The payment for this answer')
  const body = answerOf(round, id, paid)
  return wantsCsv(call) ? answerCsv(round, body) : { body }
})

/** The questions that have an answer, the newest first. Every party can read all answers. */
export const answered = read(call => {
  const round = roundOf(call)
  const body = all(questions(round))
    .filter(([id]) => isCommitted(answers(round).getVersionOfPreviousWrite(id)))
    .sort(([, a], [, b]) => b.number - a.number)
    .map(([id, { question, asked_by }]) => ({ answer: id, question, asked_by }))
  return { body }
})
