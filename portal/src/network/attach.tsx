// The form that attaches the server to a service whose nodes others run.
import { useState } from 'react'
import { Link, useLocation } from 'wouter'
import { queries } from '../api/live'
import * as api from '../api/portal'
import { addressOf } from '../app/places'
import * as commands from '../commands'
import { readText } from '../crypto/textfile'
import type { NetworkRef } from '../intents'
import { FormDialog } from '../ui/form'
import { Cli, Drop, Field } from '../ui/ui'

// The group's location and tags stay as they are if it exists.
async function makeGroup({ subscription, group }: NetworkRef) {
  const scope = `/subscriptions/${subscription}`
  await api.arm('POST', `${scope}/providers/Microsoft.ConfidentialLedger/register`)
  const { body } = await api.arm<{ value: { name: string }[] }>('GET', `${scope}/resourceGroups`)
  if (body.value.some(g => g.name.toLowerCase() === group)) return
  await api.arm('PUT', `${scope}/resourceGroups/${group}`, { location: 'local' })
}

const LOOKS = 40
const LOOK_PAUSE = 250 // milliseconds

// firstLook waits briefly until the server has seen the nodes. Before that, the overview would show an outage.
async function firstLook(network: string) {
  for (let i = 0; i < LOOKS; i++) {
    const { status } = await api.network(network)
    if (status.nodes?.length) return
    await new Promise(done => setTimeout(done, LOOK_PAUSE))
  }
}

// With again, the dialog replaces the addresses and the trust file of that network.
export function AttachDialog({ again, onClose }: { again?: NetworkRef; onClose: () => void }) {
  const [, go] = useLocation()
  const [name, setName] = useState('')
  const [addresses, setAddresses] = useState('')
  const [files, setFiles] = useState('')
  const [trustFile, setTrustFile] = useState('')
  const n = again ?? { subscription: api.SUBSCRIPTION, group: 'default', name: name.trim() }
  const urls = addresses.split(/[\s,]+/).filter(Boolean)
  const filesUrl = files.trim()
  const send = async () => {
    if (!again) {
      const { networks } = await api.summary()
      if (networks.some(other => other.name.toLowerCase() === n.name.toLowerCase()))
        throw new Error(`The network ${n.name} already exists. Choose another name.`)
      await makeGroup(n)
    }
    await api.arm('POST', `${api.armPath(n)}/attach`, { urls, filesUrl, trustFile })
    await firstLook(n.name)
    void queries.invalidateQueries()
    go(addressOf(n.name, ''))
  }
  const take = async ([f]: File[]) => {
    setTrustFile('')
    if (f) setTrustFile(await readText(f))
  }
  return (
    <FormDialog
      title={again ? 'Attach the network again' : 'Attach a service'}
      action="Attach"
      incomplete={!n.name || !urls.length || !trustFile}
      send={send}
      onClose={onClose}
    >
      <p className="prose">
        {again
          ? 'This replaces all addresses and the trust file. The network keeps its backups and its people.'
          : 'A service with seats, or with your own nodes, gets this portal, alerts and backups. The server holds no key of the service, and only reads it.'}
      </p>
      {!again && <Field label="Name" value={name} onChange={setName} autoFocus hint="Of the network on this server" />}
      <Drop label="Trust file of the service" onFiles={take} />
      <Field
        label="Addresses of nodes"
        rows={2}
        value={addresses}
        onChange={setAddresses}
        hint="https://HOST:PORT, one per line. The server finds the other nodes, except those on its own machine"
      />
      <Field
        label="Address for ledger files (optional)"
        value={files}
        onChange={setFiles}
        hint="Without it, there are no backups and no pages of the ledger"
      />
      <details className="how">
        <summary>On the command line</summary>
        <div className="stack">
          <Cli line={commands.attachNetwork({ ...n, name: n.name || 'NAME' }, urls, filesUrl)} />
          <p className="prose">
            <Link href="/docs/operate/seats">Seats</Link> says how your node serves ledger files.
          </p>
        </div>
      </details>
    </FormDialog>
  )
}
