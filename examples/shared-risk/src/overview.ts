// What every party sees first: its role, the rounds and the budget.
import { read } from 'kit/app'
import type { Overview } from './api'
import { caller, maySee, partyOf } from './parties'
import { budgetNow, questionsLeft } from './privacy/budget'
import { all, rounds, submissions, users } from './tables'

export const overview = read(call => {
  const you = caller(call)
  const body: Overview = {
    you: { role: you.role, name: you.name },
    keys: all(users)
      .filter(([, user]) => partyOf(user.user_data)?.key === you.key)
      .map(([id]) => id)
      .sort(),
    budget: you.sample ? { total: 0, spent: 0 } : budgetNow(),
    rounds: all(rounds)
      .filter(([, round]) => maySee(you, round))
      .map(([, round]) => ({
        ...round,
        banks: all(submissions(round))
          .map(([, submission]) => submission.bank)
          .sort(),
        questions_left: questionsLeft(round, you),
      }))
      .sort((a, b) => Number(!!a.sample) - Number(!!b.sample) || b.number - a.number),
  }
  // A renewed certificate keeps its ID, so the page cannot compute that.
  return { body, headers: { 'x-user-id': call.user.id } }
})
