// What a vote in favour signs besides the ballot.
import { useState } from 'react'
import type { Held } from '../crypto/keys'
import { opensRecovered } from '../intents'
import { readBallot, readProposal, type Message } from '../review'
import { saveVote } from '../trust/seen'
import { allowSuccession, signChange } from '../trust/sign'
import { useDerived } from '../ui/derived'
import { Notice, plain } from '../ui/ui'

async function effectsOf(proposal: string) {
  const actions = (await readProposal(proposal)).actions.map(a => a.action)
  // The Go code decides whether the members change. This only spares other votes the requests for that.
  return {
    members: actions.some(a => /member/.test(a.name)),
    firmware: actions.some(a => /^add_(tdx|azure_cvm)_measurement$/.test(a.name)),
    opens: actions.some(opensRecovered),
  }
}

// useAccepting is for a proposal, which its author can accept, and for a ballot on the text subject.
export function useAccepting(network: string, m: Message | undefined, subject: string | undefined, key?: Held) {
  const accepts = m?.kind === 'ballot' && readBallot(m.text)?.vote === 'for'
  const proposal = m?.kind === 'proposal' ? m.text : accepts ? subject : undefined
  const shown = useDerived(async () => (proposal ? effectsOf(proposal) : undefined), [proposal]).last
  const [failure, setFailure] = useState('')

  // beforeBallot returns false if members or firmware could not be signed. The ballot is sent all the same: members
  // must be able to vote before the service is open, and while the managed service withholds its tunnels.
  const beforeBallot = async (proposalId: string): Promise<boolean> => {
    if (!proposal) return true
    await saveVote(network, m!.service!, proposalId, proposal)
    if (!key) return true
    const effects = await effectsOf(proposal)
    if (effects.opens) await allowSuccession(network, m!.service!, key.memberId)
    try {
      if (!effects.members && !effects.firmware) return true
      const { unsigned_firmware } = await signChange(network, key, proposalId, proposal)
      if (unsigned_firmware) throw new Error(unsigned_firmware)
      return true
    } catch (e) {
      setFailure((e as Error).message)
      return false
    }
  }
  const forFiles = key
    ? 'Accepting also signs the list of members for trust files.'
    : 'If the members change, sign their list for trust files on the command line afterwards.'
  const note = [
    shown?.members && forFiles,
    shown?.firmware && key && 'Accepting also signs the firmware in this measurement, for trust files that follow it.',
    shown?.opens && key && 'Accepting also leads clients to this service once it is open, unless it is a copy.',
  ]
    .filter(Boolean)
    .join(' ')
  const unsigned = (
    <Notice tone="attention">
      Your vote is in the ledger, but you have not signed the new {shown?.firmware ? 'firmware' : 'list of members'}.{' '}
      {plain(failure)} {shown?.firmware && 'If the firmware is new, sign it on the command line. '}
      {shown?.members && 'If the list lacks signatures later, the page Trust offers to sign it.'}
    </Notice>
  )
  return { beforeBallot, note, unsigned }
}
