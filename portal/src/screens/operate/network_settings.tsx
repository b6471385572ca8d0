import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'wouter'
import type { ReactNode } from 'react'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import { setDeleteProtection, setRunning } from '../../intents'
import {
  Address,
  Button,
  DateTime,
  EmptyState,
  Facts,
  Loading,
  Name,
  Panel,
  ProblemView,
  Table,
  Title,
  count,
  duration,
} from '../../ui/ui'
import { Act } from '../../network/act'
import { AttachDialog } from '../../network/attach'
import { curveNames } from '../../network/curve'
import { kindOf } from '../../network/kind'
import { ShowHousekeeping, isRoutineOperation } from '../../network/housekeeping'
import { Crumb, type PageProps } from '../../network/page'
import { kindWords, operationState } from '../../network/state'
import { DeleteNetwork } from './deletion'

export function NetworkSettings({ n }: PageProps) {
  const [housekeeping, setHousekeeping] = useState(false)
  const [attaching, setAttaching] = useState(false)
  const ops = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'operations'],
    queryFn: () => api.operations(n.name),
  })
  const paused = n.runningState === 'Paused'
  const busy = n.operation ? 'An operation is running.' : undefined
  const took = (o: api.Operation) =>
    o.endedAt && !o.endedAt.startsWith('0001') ? (Date.parse(o.endedAt) - Date.parse(o.startedAt)) / 1000 : undefined
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Settings</Title>
      {attaching && <AttachDialog again={n} onClose={() => setAttaching(false)} />}
      <div className="cols">
        <Panel title="Configuration">
          <Facts
            rows={[
              ['Kind', n.attached ? 'Attached: others run the nodes' : kindOf(n)],
              ...(n.attached ? [] : [['Curve', n.curve ? curveNames[n.curve] : 'not known yet'] as [string, string]]),
              ['Location', n.location],
              ['Resource group', n.group],
              ['Nodes', <Link href={`/networks/${n.name}/nodes`}>{count(n.nodeCount, 'node')}</Link>],
              ...(n.zones?.length ? [['Zones', n.zones.join(', ')] as [string, string]] : []),
              [
                'Nodes’ certificates',
                n.attached
                  ? 'renewed by their hosts'
                  : `valid for ${count(n.certificateDays!, 'day')}, renewed after two thirds of that time`,
              ],
              ...Object.entries(n.tags ?? {}).map((t): [string, string] => t),
              [
                'Created',
                <>
                  <DateTime at={n.createdAt} /> by {nameOf(n.createdBy) || 'unknown'}
                </>,
              ],
              ['Changed', <DateTime at={n.modifiedAt} />],
              ['Resource ID', <Address value={n.resourceId} label="the resource ID" />],
            ]}
          />
        </Panel>
        <Panel title={n.attached ? 'Attach and delete' : 'Pause and delete'}>
          <ul className="steps settings">
            {n.attached ? (
              <Setting
                name="Addresses and trust file"
                text={
                  n.attached.hasFiles
                    ? 'The server reads the nodes and their ledger files.'
                    : 'The server has no address for ledger files, so it makes no backups.'
                }
              >
                <Button why={n.refused?.grant} onPress={() => setAttaching(true)}>
                  Attach again
                </Button>
              </Setting>
            ) : (
              <Setting
                name={paused ? 'The network is paused' : 'Pause'}
                text={
                  paused
                    ? 'Nobody can read or write.'
                    : 'Stops all nodes and keeps the ledger. Resuming may need votes and recovery shares.'
                }
              >
                <Act
                  intent={setRunning(n, paused ? 'Active' : 'Paused')}
                  why={busy}
                  confirm={
                    <p>
                      {paused
                        ? 'Nodes restart from their ledgers. If members have allowed sealed resume, the service keeps its identity. Otherwise this is a recovery: the service gets a new identity, and members vote to open it and submit their recovery shares, under Recovery.'
                        : 'All nodes stop. Nobody can read or write until the network is resumed. The ledger is kept, but keys that exist only in the memory of nodes are lost. Unless members have allowed sealed resume, resuming requires a recovery: a new identity, votes and recovery shares.'}
                    </p>
                  }
                />
              </Setting>
            )}
            <Setting
              name="Protection"
              text={n.deleteProtection ? 'The network cannot be deleted.' : 'The network can be deleted.'}
            >
              <Act
                intent={setDeleteProtection(n, !n.deleteProtection)}
                why={busy}
                confirm={
                  <p>
                    {n.deleteProtection
                      ? 'The network can then be deleted.'
                      : 'The network cannot be deleted until this protection is removed.'}
                  </p>
                }
              />
            </Setting>
            <Setting
              name="Delete"
              text={`${n.attached ? 'Forgets the network, whose nodes run on' : 'Stops all nodes and deletes their ledgers'}. Its backups stay, under Networks.`}
            >
              <DeleteNetwork n={n} />
            </Setting>
          </ul>
        </Panel>
      </div>
      <Panel
        flush
        title="Operations"
        actions={
          <ShowHousekeeping
            rows={ops.data?.filter(isRoutineOperation).length ?? 0}
            value={housekeeping}
            onChange={setHousekeeping}
          />
        }
      >
        {ops.isLoading && <Loading what="the operations" />}
        {ops.error && <ProblemView error={ops.error} retry={() => void ops.refetch()} />}
        {ops.data && (
          <Table
            label="Operations"
            rows={ops.data.filter(o => housekeeping || !isRoutineOperation(o))}
            id={o => o.id}
            href={o => `/operations/${o.id}`}
            empty={<EmptyState slim>{ops.data.length ? 'Only housekeeping.' : 'No operations.'}</EmptyState>}
            columns={[
              {
                kind: 'name',
                name: 'Operation',
                words: true,
                value: o => kindWords(o.kind),
                cell: o => o.error && <div className="small error">{o.error.message}</div>,
              },
              { kind: 'status', name: 'State', value: operationState },
              { kind: 'time', name: 'Started', value: o => o.startedAt },
              {
                kind: 'number',
                name: 'Took',
                value: took,
                cell: o => (took(o) === undefined ? '–' : duration(took(o)!)),
                extra: true,
              },
              { kind: 'text', name: 'By', exact: true, value: o => nameOf(o.requestedBy), extra: true },
            ]}
          />
        )}
      </Panel>
    </>
  )
}

const Setting = ({ name, text, children }: { name: string; text: string; children: ReactNode }) => (
  <li>
    <div className="body">
      <b>
        <Name>{name}</Name>
      </b>
      <div className="muted">{text}</div>
    </div>
    {children}
  </li>
)
