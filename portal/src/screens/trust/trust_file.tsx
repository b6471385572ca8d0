// What this browser trusts of a network: one service, and the members who can lead it to another.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import { useTrustFileDownload } from '../../connect/trust_file'
import { origins, type Consortium, type Pin, type TrustFile } from '../../crypto/db'
import { askToUnlock } from '../../crypto/unlocked'
import { useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { needsReview, ownTrustFile } from '../../network/trust'
import { awaitedOf, importFile, replaceFile, write } from '../../trust/file'
import { direct } from '../../trust/node'
import { MemberKeys, WhyNotFollowed, namesOf } from '../../trust/parts'
import { signMembers } from '../../trust/sign'
import { run } from '../../trust/tasks'
import { useFileState } from '../../trust/upkeep'
import { useDerived } from '../../ui/derived'
import { Button, Dialog, Drop, Facts, Loading, Name, Notice, Panel, ProblemView, dateTime, plain } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { sentence } from '../../verify/steps'
import { ServiceFile } from './service_file'

const NO_TUNNEL = 'With your role, this browser cannot ask a node who the members are. Import a file from a member.'

export function WhatITrust(p: PageProps & { pin: Pin }) {
  const { n, pin } = p
  const { data: state, error, refetch, isLoading } = useFileState(p)
  const [reviewed, review] = useState<Pin>()
  const [path, navigate] = useLocation()
  const search = new URLSearchParams(useSearch())
  const asked = search.has('sign-members') // by the to-do list, for the files of others
  const { button, warning } = useTrustFileDownload(p)
  const own = ownTrustFile(pin)
  const reviewButton = !n.refused?.govern && <Button onPress={() => review(pin)}>Review the members</Button>
  const noFile = n.refused?.govern ? NO_TUNNEL : 'This browser writes it when the service is open.'
  const take = async ([f]: File[]) => {
    if (f) await importFile(n.name, pin.key, await readBase64(f), state?.refusal?.reason === 'floor')
    await refetch()
  }
  return (
    <Panel title="What I trust" actions={button}>
      <p className="prose muted">
        Your trust file names this service and its members. With it, this browser and your clients follow a recovery
        that members have approved, and no other.
      </p>
      {needsReview(pin, state) && (
        <Notice tone="attention" actions={reviewButton}>
          {state?.refusal ? (
            <WhyNotFollowed result={state} />
          ) : (
            pin.trustFile?.warnings?.map(text => <p key={text}>{sentence(plain(text))}</p>)
          )}
        </Notice>
      )}
      {warning}
      <Facts
        rows={[
          ['Service', <Origin pin={pin} />],
          ['Recovery', own ? `Needs the approval of ${signaturesOf(own.consortium)}` : '–'],
          ['Trust file', own ? ageOf(own) : isLoading ? 'Asking a node…' : noFile],
        ]}
      />
      {error && <p className="small muted">Cannot bring the file up to date: {plain(error.message)}</p>}
      {/* Every page says which approvals are missing. */}
      {state?.unsigned && <div className="row">{reviewButton}</div>}
      <details open={search.has('import')}>
        <summary>Import a trust file</summary>
        <Drop label="Trust file from a member, not from the operator" onFiles={take} />
      </details>
      <ServiceFile pin={pin} />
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

// Origin says why this browser takes the service for the right one.
function Origin({ pin }: { pin: Pin }) {
  const unsigned = pin.approved && pin.trustFile?.key !== pin.key
  return (
    <>
      {pin.how === 'first seen' ? (
        <>
          Not compared yet. This page holds only if it is the right one: <Link href="/keys">Compare</Link>
        </>
      ) : (
        origins[pin.how].replace(/^./, first => first.toUpperCase())
      )}
      {(pin.succeeded || pin.approved) && (
        <div className="muted">
          {unsigned
            ? 'Recovered since, with your approval. The trust file does not lead to it yet'
            : 'Recovered since, with the members’ approval'}
        </div>
      )}
    </>
  )
}

const ageOf = ({ at, renewed }: TrustFile) =>
  renewed
    ? `Renewed on ${dateTime(at)}, after a change of members, keepers or shares. Earlier copies are outdated`
    : `Kept since ${dateTime(at)}`

function signaturesOf(c: Consortium) {
  const all = `${c.threshold} of ${namesOf(c.members)}`
  const awaited = awaitedOf(c)
  const asVotes = awaited.length > 0 && c.threshold === Math.floor(c.members.length / 2) + 1
  return asVotes ? `${all}, or a majority without those who have not joined yet: ${namesOf(awaited)}` : all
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
        A node of the service lists these members. Compare them with the other members, not with the operator: a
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
            Sign as <Name>{key.label}</Name>
          </Button>
        ))}
      </div>
    </Dialog>
  )
}
