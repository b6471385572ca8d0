// Replacing a member's key: a link for the member, and then one proposal.
import { useMutation } from '@tanstack/react-query'
import type { Reply } from '../../api/http'
import * as people from '../../api/people'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import { memberName, useBrowserKeys } from '../../network/members'
import { lineOf } from '../../titles'
import { Button, Cli, Copyable, Dialog, Loading, Notice, ProblemView, dateTime } from '../../ui/ui'
import { useInvitations } from './invitations'
import { LocalLink } from './invite_dialog'
import { ProposeReplacement } from './propose_replacement'

const NAME_MAX = 100 // bytes, in an invitation

async function makeLink(n: api.Network, m: api.Member) {
  const name = memberName(m, m.memberId) || m.memberId
  const { read } = new TextEncoder().encodeInto(name, new Uint8Array(NAME_MAX))
  const recovery = !!m.publicEncryptionKey
  const invitation = await people.invite(n, { name: name.slice(0, read), recovery, replaces: m.memberId })
  const copied = await navigator.clipboard.writeText(invitation.link!).then(
    () => true,
    () => false,
  )
  return { ...invitation, copied }
}

// useReplaceKey returns the function that begins a replacement, and its dialog. That waits for the new key.
export function useReplaceKey(n: api.Network, onDone: (r: Reply<unknown>) => void) {
  const { mutate, reset, variables, data, error } = useMutation({ mutationFn: (m: api.Member) => makeLink(n, m) })
  const now = useInvitations(n).data?.find(i => i.id === data?.id)
  const isOwn = useBrowserKeys().some(k => k.memberId === variables?.memberId)
  if (!variables) return { begin: mutate }
  const id = variables.memberId
  const finish = (r: Reply<unknown>) => {
    reset()
    onDone(r)
  }
  if (now?.state === 'Accepted')
    return {
      begin: mutate,
      dialog: <ProposeReplacement n={n} oldId={id} invitation={now} onClose={reset} onDone={finish} />,
    }
  const name = lineOf(memberName(variables, id))
  const dialog = (
    <Dialog title={`Replace the key of ${name}`} open onClose={reset}>
      {error && <ProblemView error={error} retry={() => mutate(variables)} />}
      {!data && !error && <Loading what="the link" />}
      {data && (
        <>
          <p className="prose">
            {isOwn ? 'Open this link' : `Send this link to ${name} privately. They open it`} on the device for the new
            key. It works once, until {dateTime(data.expiresAt)}. {data.copied && <b>It is in your clipboard.</b>}
          </p>
          <Copyable label="Link" text={data.link!} />
          {!isOwn && <LocalLink link={data.link!} />}
          <Notice tone="info">
            Waiting for the new key. You can also close this, and go on later under Invitations. The old key stays valid
            until the members have voted.
          </Notice>
        </>
      )}
      <details className="how">
        <summary>On the command line</summary>
        <Cli line={commands.replaceKey(n.status.appUri, id)} />
      </details>
      <div className="row end">
        <Button onPress={reset}>Close</Button>
        {data && isOwn && (
          <a className="button primary" href={`/portal/invite#${data.link!.split('#')[1]}`}>
            Create the new key in this browser
          </a>
        )}
      </div>
    </Dialog>
  )
  return { begin: mutate, dialog }
}
