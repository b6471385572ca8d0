// The last step of a recovery: members sign that the open service continues the lost one.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { queries } from '../../api/live'
import * as commands from '../../commands'
import type { Pin } from '../../crypto/db'
import type { Held } from '../../crypto/keys'
import { askToUnlock } from '../../crypto/unlocked'
import { fingerprintOf } from '../../crypto/x509'
import type { PageProps } from '../../network/page'
import { relayed } from '../../trust/node'
import { MissingSignatures } from '../../trust/parts'
import { signSuccession } from '../../trust/sign'
import { Refused, run } from '../../trust/tasks'
import { useFileState } from '../../trust/upkeep'
import { useDerived } from '../../ui/derived'
import {
  Button,
  Check,
  Cli,
  Dialog,
  Drop,
  Facts,
  Field,
  Hash,
  Loading,
  Mark,
  Name,
  Notice,
  Panel,
  ProblemView,
  count,
  plain,
} from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { Answer, REPLACE_ORIGINAL, WayOut } from './doubts'
import { UncomparedPin } from './share_check'

export const NothingToDo = () => <Notice tone="healthy">The service is open. Nothing to do.</Notice>

// Succession is for a service that is open after a recovery.
export function Succession({ n, trust, pin, held }: PageProps & { pin: Pin; held: Held[] }) {
  const [signing, setSigning] = useState<{ key: Held; pin: Pin }>()
  const file = useFileState({ n, trust }).data
  const { data, error, refetch } = useQuery({
    queryKey: ['network', pin.network, 'succession', pin.key],
    refetchInterval: q => (q.state.data && q.state.data.signed < q.state.data.needed ? 3000 : 30_000),
    queryFn: async () => {
      const status = await run('status', { service: pin.certificate }, relayed(n.name))
      return status.recovery ?? null
    },
  })
  const own = useDerived(
    () => Promise.all(held.map(k => fingerprintOf(k.certificate))),
    [held.map(k => k.memberId).join()],
  ).value
  if (data === null) return <NothingToDo />
  if (!data || !own)
    return error ? (
      <ProblemView error={error} retry={() => void refetch()} />
    ) : (
      <Loading what="the members’ signatures" />
    )
  // The present members can have signed, while those of this browser's trust file have not.
  const unsigned = data.signed < data.needed ? data : file?.unsigned
  // The managed service also reports the condition for a copy, and then cautions against signing.
  const reported = n.status.conditions?.find(c => c.type === 'SuccessionMissing')
  const inPlace = !!pin.before?.length || (reported && !reported.message?.includes('for a copy'))
  const due = unsigned && inPlace
  const missing = [...data.missing, ...(unsigned?.missing ?? [])]
  const awaited = held.filter((_, i) => missing.some(m => m.key === own[i]))
  return (
    <>
      {!due && <NothingToDo />}
      {!unsigned && (
        <p className="prose muted">
          {data.signed} of {data.signed + data.missing.length} members <Mark kind="reported" /> have approved the
          recovery.
        </p>
      )}
      {(unsigned || awaited.length > 0) && (
        <Panel title="Approvals">
          {unsigned ? (
            <MissingSignatures {...unsigned} />
          ) : (
            <p className="prose">Your approval is optional. It helps clients whose trust files name other members.</p>
          )}
          {unsigned && !inPlace && (
            <p className="prose">
              If this network is a copy that was restored under a new name, do not approve it here.
            </p>
          )}
          {awaited.length > 0 && (
            <div className="row">
              {awaited.map(key => (
                <Button
                  key={key.memberId}
                  kind={due ? 'primary' : undefined}
                  why={n.refused?.govern}
                  onPress={() => setSigning({ key, pin })}
                >
                  Approve as <Name>{key.label}</Name>
                </Button>
              ))}
            </div>
          )}
          <details className="how">
            <summary>On the command line, also for a key that is elsewhere</summary>
            <Cli line={commands.signSuccession(n.status.appUri)} />
          </details>
        </Panel>
      )}
      {signing && <SignSuccession pin={signing.pin} by={signing.key} onClose={() => setSigning(undefined)} />}
    </>
  )
}

type Asked = Pick<Refused, 'changes' | 'machine' | 'lost'> & { unproven?: boolean }

// SignSuccession asks for more only when the Go code refuses without it.
function SignSuccession({ pin, by, onClose }: { pin: Pin; by: Held; onClose: () => void }) {
  const [previous, setPrevious] = useState('')
  const [policy, setPolicy] = useState<File>()
  const [acceptLoss, setAcceptLoss] = useState(0)
  const [acceptChanges, setAcceptChanges] = useState('')
  const [replaceOriginal, setReplaceOriginal] = useState(false)
  // A refusal names only what is still missing, and the earlier choices have to stay in view.
  const [{ changes, machine, lost, unproven }, setAsked] = useState<Asked>({})
  const [refusals, setRefusals] = useState<Record<string, Refused>>({})
  const { mutate, isPending, error } = useMutation({
    mutationFn: async () => {
      await askToUnlock(by)
      await signSuccession(pin.network, pin.key, by, {
        previous: previous.replace(/[\s:]/g, '').toLowerCase(),
        policy: policy && (await readBase64(policy)),
        acceptLoss,
        acceptChanges,
        replaceOriginal,
      })
    },
    onError: e => {
      if (!(e instanceof Refused)) return
      setRefusals({ ...refusals, [e.reason]: e })
      const loss = e.lost ? { lost: e.lost, unproven: e.reason === 'no_proof' } : { lost, unproven }
      setAsked({ ...loss, changes: e.changes ?? changes, machine: e.changes ? e.machine : machine })
    },
    onSuccess: () => {
      void queries.invalidateQueries({ queryKey: ['network', pin.network] })
      onClose()
    },
  })
  const isBanned = error instanceof Refused && error.reason === 'banned'
  return (
    <Dialog title={`Approve the recovery as ${plain(by.label)}`} open onClose={onClose}>
      <p className="prose">
        You sign that this service continues the lost one. Once more than half of the members have signed, clients with
        a trust file send their data here. You cannot withdraw the signature.
      </p>
      <details>
        <summary>Details for auditors</summary>
        <Facts rows={[['New identity', <Hash value={pin.key} whole />]]} />
        <p className="prose muted">
          This browser first compares the history with all that it has seen and signed. It does not know what you have
          signed in another browser, or on the command line.
        </p>
      </details>
      <UncomparedPin pin={pin} />
      {error && <ProblemView error={error} />}
      {isBanned && <WayOut />}
      {refusals.no_previous && (
        <Field
          label="Fingerprint of the lost service, 64 hex digits"
          value={previous}
          onChange={setPrevious}
          hint="From your own records, not from the operator"
        />
      )}
      {(refusals.needs_policy || refusals.recovery) && <Drop label="Policy file" onFiles={([f]) => setPolicy(f)} />}
      {changes && !isBanned && (
        <Answer
          to={{ machine }}
          value={acceptChanges === changes}
          onChange={yes => setAcceptChanges(yes ? changes : '')}
        />
      )}
      {lost && !isBanned && (
        <Check value={acceptLoss === lost} onChange={yes => setAcceptLoss(yes ? lost : 0)}>
          {unproven
            ? 'Sign without this proof, although the history could be a fork'
            : `Accept the loss of ${count(lost, 'transaction')}, which can bring back removed members, users and code`}
        </Check>
      )}
      {refusals.copy && (
        <Check value={replaceOriginal} onChange={setReplaceOriginal}>
          {REPLACE_ORIGINAL}
        </Check>
      )}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button kind="primary" disabled={isPending} onPress={() => mutate()}>
          {isPending ? 'Signing…' : 'Approve'}
        </Button>
      </div>
    </Dialog>
  )
}
