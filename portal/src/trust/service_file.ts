// The member's file of a service, in which this browser's trusted state goes to another device, or comes from one.
import * as db from '../crypto/db'
import { allSeen, changeAllLearned, keysBefore, learned } from './seen'
import { run } from './tasks'

export async function exportServiceFile(key: string): Promise<string> {
  const own = (await learned())[key]?.votes ?? []
  const votes = own.map(vote => ({ statement: vote.listed?.statement, ...vote }))
  return run('exportFile', { seen: await allSeen(), key, votes })
}

// importServiceFile takes a file in base64.
export const importServiceFile = (network: string, file: string): Promise<void> =>
  changeAllLearned(async all => {
    const pin = (await db.pin(network))!
    const changed = await run('importFile', { seen: await allSeen(), keys: [...keysBefore(pin), pin.key], file })
    for (const [key, { votes = [], ...rest }] of Object.entries(changed)) {
      const own = all[key]?.votes ?? []
      const added = votes.filter(vote => !own.some(v => v.proposal === vote.proposal))
      all[key] = { ...all[key], ...rest, votes: [...own, ...added] }
    }
  })
