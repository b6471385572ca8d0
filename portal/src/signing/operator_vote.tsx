// Some shipped constitutions count the operator's vote. As on the command line, proposing one needs an explicit choice.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { relayed } from '../trust/node'
import { run } from '../trust/tasks'
import { Check, Notice, plain } from '../ui/ui'

// useOperatorVote asks for that choice, also if the check has failed.
export function useOperatorVote(network: string, proposal = '') {
  const [chosenFor, setChosenFor] = useState<string>()
  const setsRules = proposal.includes('"set_constitution"') // the page has written this text
  const q = useQuery({
    queryKey: ['operator vote', network.toLowerCase(), proposal],
    queryFn: () => run('givesOperatorAVote', { proposal }, relayed(network)),
    enabled: setsRules,
    gcTime: 0,
    retry: false,
  })
  const chosen = chosenFor === proposal
  const choice = (q.data || q.error) && (
    <>
      <Notice tone="failed">
        {q.error
          ? `Cannot check whether the operator would get a vote. ${plain(q.error.message)}`
          : 'This constitution would give the operator of the nodes a vote. Change the present text instead.'}
      </Notice>
      <Check value={chosen} onChange={yes => setChosenFor(yes ? proposal : undefined)}>
        Propose it all the same: the operator may vote
      </Check>
    </>
  )
  return { refused: setsRules && q.data !== false && !chosen, choice }
}
