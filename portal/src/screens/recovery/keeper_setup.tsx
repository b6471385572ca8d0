// The dialog in which a member sets up a keeper, or hands that to others.
import { useState } from 'react'
import { Link } from 'wouter'
import { queries } from '../../api/live'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import { unbase64 } from '../../crypto/bytes'
import type { Pin } from '../../crypto/db'
import type { KeeperFile } from '../../crypto/keeper_file'
import type { Held } from '../../crypto/keys'
import { addressForOthers, hasSeats } from '../../network/kind'
import { useMembers } from '../../network/members'
import { handOverKeeper } from '../../signing/keeper'
import { useAwaitsKeeper } from '../../signing/keeper_first'
import { OwnPortal } from '../../signing/own_portal'
import { ProblemView } from '../../ui/states'
import { Button, Cli, Dialog, Field, Name, Notice, download } from '../../ui/ui'

interface Props {
  n: api.Network
  pin?: Pin
  own?: Held
  onClose: () => void
}

export function hostingOf(n: api.Network, pin?: Pin): commands.Hosting {
  if ((pin?.lastState?.anchor ?? pin?.anchor)?.hardware) return 'hardware'
  if (!n.attached) return 'operator'
  return hasSeats(n) ? 'seats' : 'member'
}

export function SetUpKeeper({ n, pin, own, onClose }: Props) {
  const hosting = hostingOf(n, pin)
  const hardware = hosting === 'hardware'
  const setUp = (own ? commands.setUpKeeperFromFile : commands.setUpKeeper)(addressForOthers(n), hosting)
  const member = useMembers(n.name).members.find(m => m.memberId === own?.memberId)
  const awaited = useAwaitsKeeper(n, member)
  const [wasAwaited] = useState(awaited)
  return (
    <Dialog title="Set up a keeper" open onClose={onClose}>
      {n.attached && own && (
        <p className="prose">
          <b>A browser cannot approve a recovery of this network, so you need a keeper.</b>
        </p>
      )}
      <p className="prose">
        A keeper is a small program on a machine that is always on, and that{' '}
        {n.attached ? 'no other party controls' : 'the operator does not control'}. After a reboot of the nodes, it
        checks the recovery and approves it for you. Your IT department can run it.
      </p>
      {own ? (
        <HandOver network={n.name} own={own} hardware={hardware} setUp={setUp} />
      ) : (
        <OwnFiles pin={pin} hardware={hardware} />
      )}
      <h3>2. Set it up on its machine</h3>
      <p className="prose">
        Get the command <code>synod</code> as <Link href="/docs/start/install">Install</Link> says: build it from the
        source, or verify a package. Do not take the operator’s copy unverified.
      </p>
      <Cli line={setUp} />
      {hosting === 'member' && (
        <p className="prose">
          <code>host_cert.pem</code> is the certificate of the member who would start the nodes for a recovery. Get it
          from that member.
        </p>
      )}
      {own && (
        <p className="prose">
          It asks for the file’s passphrase, and lists the members whom the keeper will follow. Check that list, and
          then delete the file.
          {hardware && (
            <>
              {' '}
              <code>policy.json</code> is <Link href="/docs/security/attestation">your policy</Link>, which names the
              code that may get your share.
            </>
          )}
        </p>
      )}
      <h3>3. Keep it running</h3>
      <Cli line={commands.runKeeper()} />
      <p className="prose">
        To start it with the machine, <Link href="/docs/start/install#run-a-keeper">use systemd or a container</Link>.
      </p>
      {wasAwaited && (
        <Notice tone={awaited ? 'info' : 'healthy'}>
          {awaited
            ? 'You can join only when the keeper has reported to the service. You may close this dialog meanwhile.'
            : 'The keeper has reported to the service.'}
        </Notice>
      )}
      <div className="row end">
        <Button kind={awaited ? undefined : 'primary'} onPress={onClose}>
          {awaited ? 'Close' : 'Done'}
        </Button>
      </div>
    </Dialog>
  )
}

function HandOver(p: { network: string; own: Held; hardware: boolean; setUp: commands.Command }) {
  const [passphrase, setPassphrase] = useState('')
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()
  const [file, setFile] = useState<KeeperFile>()
  const save = (made: KeeperFile) => download('keeper.pem', made.text)
  const make = async () => {
    const made = await handOverKeeper(p.network, p.own, passphrase, p.setUp)
    setPassphrase('')
    setFile(made)
    save(made)
    void queries.invalidateQueries({ queryKey: ['network', p.network.toLowerCase()] })
  }
  return (
    <>
      <h3>1. Make the keeper’s file</h3>
      <p className="prose">
        Whoever has the file and its passphrase can read your recovery share, and can approve a recovery in your name.
        Enough shares open all private data. The file does not have your signing key, so nobody can propose or vote on
        anything else with it. It replaces your earlier keeper, and you can revoke it here.
      </p>
      {p.hardware && <OwnPortal next="make the file there" />}
      {!p.own.lock && (
        <p className="prose s-attention">
          The key of <Name>{p.own.label}</Name> has no passphrase yet.{' '}
          <Link href={`/keys?save=${p.own.memberId}`}>Give it one under Keys</Link>.
        </p>
      )}
      {p.own.lock && !file && (
        <form
          className="stack"
          onSubmit={e => {
            e.preventDefault()
            setBusy(true)
            setError(undefined)
            void make()
              .catch(setError)
              .finally(() => setBusy(false))
          }}
        >
          <Field label="Your passphrase" kind="password" value={passphrase} onChange={setPassphrase} />
          {error !== undefined && <ProblemView error={error} />}
          <div className="row">
            <Button type="submit" disabled={busy || !passphrase}>
              Make keeper.pem
            </Button>
          </div>
        </form>
      )}
      {file && (
        <>
          <p className="prose">
            The file’s passphrase is <code>{file.passphrase}</code>. It is shown only now. Send the file to those who
            will run the keeper, and tell them the passphrase and the command below in another way.
          </p>
          <div className="row">
            <Button onPress={() => save(file)}>Save keeper.pem again</Button>
          </div>
        </>
      )}
    </>
  )
}

// OwnFiles is for a member whose keys are from the command line.
function OwnFiles({ pin, hardware }: { pin?: Pin; hardware: boolean }) {
  const file = pin?.trustFile?.relayed ? undefined : pin?.trustFile
  return (
    <>
      <h3>1. Get your files</h3>
      <p className="prose">
        This browser has no member’s key, so give the name of your key files to <code>--as</code>. Whoever steals the
        keeper has your recovery share.
      </p>
      {hardware ? (
        <p className="prose">
          You also need a trust file that names the nodes’ code.{' '}
          <Link href="/docs/govern/trust-file#write-a-trust-file">Write it with your policy file</Link>.
        </p>
      ) : (
        <div className="row">
          <Button
            why={file ? undefined : 'This browser has no trust file from a node.'}
            onPress={() => download('trust.json', unbase64(file!.file), 'application/json')}
          >
            Download trust.json
          </Button>
        </div>
      )}
    </>
  )
}
