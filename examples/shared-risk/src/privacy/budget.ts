// The privacy budget. There is one for all parties, since they can compare their answers, and for
// all rounds, since a bank's rows change little from one round to the next.
import { HttpError } from 'kit/app'
import type { Overview, Round } from '../api'
import type { Caller } from '../parties'
import { all, budget, questions, spent } from '../tables'
import { thousandths } from './mechanism'

export function budgetNow(): Overview['budget'] {
  return { total: budget.get('epsilon') ?? 0, spent: (spent.get('epsilon') ?? 0) / 1000 }
}

/** Each party has a number of questions, so that no party can spend the budget alone. */
export function questionsLeft(round: Round, party: Caller): number {
  return round.questions_per_party - all(questions(round)).filter(([, paid]) => paid.party === party.key).length
}

/** Pays for a new question, or refuses it. Two payments at the same time conflict, and one runs again. */
export function pay(round: Round, party: Caller): void {
  const before = spent.get('epsilon') ?? 0
  const left = Math.max(0, thousandths(budgetNow().total) - before)
  const price = round.sample ? 0 : thousandths(round.epsilon_per_question)
  if (price > left) {
    throw new HttpError(
      403,
      'BudgetSpent',
      `The privacy budget is spent: a question costs ${price / 1000}, and ${left / 1000} is left. ` +
        'Earlier answers stay available. Only the members can raise the budget, with set_privacy_budget.',
    )
  }
  if (questionsLeft(round, party) <= 0) {
    throw new HttpError(
      403,
      'NoQuestionsLeft',
      `Your party has no question left in this round: the rules allow ${round.questions_per_party}. ` +
        'Earlier answers stay available, and another party can ask.',
    )
  }
  spent.set('epsilon', before + price)
}
