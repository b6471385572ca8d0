// The trust file that this browser keeps for a network.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation, useSearch } from 'wouter'
import * as api from '../../api/portal'
import { unbase64 } from '../../crypto/bytes'
import type { Consortium, Pin } from '../../crypto/db'
import { askToUnlock } from '../../crypto/unlocked'
import { useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { awaitedOf, importFile, replaceFile, write } from '../../trust/file'
import { direct } from '../../trust/node'
import { MemberKeys, WhyNotFollowed, namesOf } from '../../trust/parts'
import { signMembers } from '../../trust/sign'
import { run } from '../../trust/tasks'
import { useFileState } from '../../trust/upkeep'
import { useDerived } from '../../ui/derived'
import {
  Button,
  Dialog,
  Drop,
  Facts,
  Loading,
  Notice,
  Panel,
  ProblemView,
  dateTime,
  download,
  plain,
} from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { sentence } from '../../verify/steps'

const save = (name: string, file: string) => download(name, unbase64(file), 'application/json')

// saveForClients adds the keys from before a recovery. If that fails, it saves the file without them, and throws.
async function saveForClients(n: api.Network, trustFile: string) {
  let file = trustFile
  try {
    const { recovery_count } = (await api.node<{ recovery_count: number }>(n.name, 'node/network')).body
    if (recovery_count > 0)
      file = await run('addEarlierKeys', { trustFile, record: await api.auditRecord(n.status.appUri ?? '') })
  } finally {
    save('trust.json', file)
  }
}

const NO_TUNNEL = 'With your role, this browser cannot ask a node who the members are. Import a file from a member.'

export function TrustFilePanel(p: PageProps) {
  const { n, trust } = p
  const { data: state, error, refetch } = useFileState(p)
  const [reviewed, review] = useState<Pin>()
  const [path, navigate] = useLocation()
  const asked = new URLSearchParams(useSearch()).has('sign-members') // by the to-do list, for the files of others
  const saving = useMutation({ mutationFn: (file: string) => saveForClients(n, file) })
  const pin = trust.pin
  if (!pin) return null
  const kept = pin.trustFile
  const own = kept?.relayed ? undefined : kept
  const take = async ([f]: File[]) => {
    if (f) await importFile(n.name, pin.key, await readBase64(f), state?.refusal?.reason === 'floor')
    await refetch()
  }
  return (
    <Panel
      title="Trust file"
      actions={
        <Button disabled={!own || saving.isPending} onPress={() => saving.mutate(own!.file)}>
          Download trust.json
        </Button>
      }
    >
      <p className="prose muted">
        With this file, clients and this browser follow a recovery that members have signed, and no other.{' '}
        {!own && (n.refused?.govern ? NO_TUNNEL : 'This browser writes it when the service is open.')}
      </p>
      {own && (
        <Facts
          rows={[
            ['Signatures', signaturesOf(own.consortium)],
            ['Floor', `Every accepted history contains transaction ${own.consortium.floor.transaction_id}`],
            [
              own.renewed ? 'Renewed' : 'Kept since',
              `${dateTime(own.at)}${own.renewed ? ', after a change of members or shares. Earlier copies are outdated.' : ''}`,
            ],
          ]}
        />
      )}
      {saving.error && (
        <p className="s-attention">
          The saved file may not verify receipts from before a recovery. {plain(saving.error.message)}
        </p>
      )}
      {error && <p className="small muted">Cannot bring the file up to date: {plain(error.message)}</p>}
      {(state?.refusal || !!kept?.warnings?.length) && (
        <Notice
          tone="attention"
          actions={!n.refused?.govern && <Button onPress={() => review(pin)}>Review the members</Button>}
        >
          {state?.refusal ? (
            <WhyNotFollowed result={state} />
          ) : (
            kept?.warnings?.map(text => <p key={text}>{sentence(plain(text))}</p>)
          )}
        </Notice>
      )}
      {own?.successions && (
        <div className="row">
          <Button onPress={() => save('successions.json', own.successions!)}>Download successions.json</Button>
          <span className="small muted">To verify files offline, the trust file needs these signatures.</span>
        </div>
      )}
      <details>
        <summary>Import a trust file</summary>
        <Drop label="Trust file from a member, not from the operator" onFiles={take} />
      </details>
      {(reviewed || asked) && (
        <Review
          pin={reviewed ?? pin}
          asked={asked}
          onClose={() => {
            if (asked) navigate(path, { replace: true })
            review(undefined)
            void refetch()
          }}
        />
      )}
    </Panel>
  )
}

function signaturesOf(c: Consortium) {
  const all = `${c.threshold} of ${namesOf(c.members)}`
  const awaited = awaitedOf(c)
  const asVotes = awaited.length > 0 && c.threshold === Math.floor(c.members.length / 2) + 1
  return asVotes ? `${all}, or a majority without those who are not active yet: ${namesOf(awaited)}` : all
}

// Review is the user's explicit step when signatures do not lead from the trust file to the present service.
function Review(props: { pin: Pin; asked: boolean; onClose: () => void }) {
  const { asked, onClose } = props
  const [pin] = useState(props.pin) // the list must not change while the user compares it
  const { held } = useMembers(pin.network)
  const { value, error } = useDerived(async () => {
    const input = { service: pin.certificate, trustFile: pin.trustFile?.file }
    const status = await run('status', input, direct(pin.network, pin.key))
    const made = await write(pin, true)
    if (JSON.stringify(status.members) !== JSON.stringify(made.consortium.members))
      throw new Error('The members have just changed. Open this dialog again.')
    return { status, made }
  }, [pin])
  const act = useMutation({ mutationFn: (task: () => Promise<unknown>) => task(), onSuccess: onClose })
  const change = value?.status.unproven
  const signers = value && (change || asked) && !value.status.refusal ? held : []
  const problem = error ?? act.error
  return (
    <Dialog title="Review the members" open onClose={onClose}>
      <p className="prose">
        A node of the pinned service lists these members. Compare them with the other members, not with the operator: a
        majority of these keys can lead every user of the file to another service.
      </p>
      {!value && !error && <Loading what="the members" />}
      {value && <MemberKeys members={value.made.consortium.members} />}
      {change && (
        <p className="s-attention">
          Too few members have signed this list. Added: {namesOf(change.added ?? []) || 'nobody'}. Removed:{' '}
          {namesOf(change.removed ?? []) || 'nobody'}.
        </p>
      )}
      <p className="prose">
        {signers.length > 0 && 'Once enough members sign the list, existing trust files follow it. '}A new file accepts
        these members and the present history without signatures, even if transactions were lost.
      </p>
      {!!problem && <ProblemView error={problem} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button disabled={!value || act.isPending} onPress={() => act.mutate(() => replaceFile(pin, value!.made))}>
          Write a new trust file
        </Button>
        {signers.map(key => (
          <Button
            key={key.memberId}
            kind="primary"
            disabled={act.isPending}
            onPress={() =>
              act.mutate(() => askToUnlock(key).then(() => signMembers(pin.network, key, value!.status.members_digest)))
            }
          >
            Sign as {plain(key.label)}
          </Button>
        ))}
      </div>
    </Dialog>
  )
}
