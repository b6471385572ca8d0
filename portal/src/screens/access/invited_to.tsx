import type { Invited } from '../../api/people'
import { applications } from '../../network/applications'
import { Facts, Mark, Panel, plain } from '../../ui/ui'

const UNKNOWN = 'Not known: no node has responded'

function purposeOf(i: Invited): string {
  if (i.purpose) return plain(i.purpose)
  const app = applications.find(a => a.value === i.application && a.value !== 'customImage')
  return app
    ? `${app.text}. It was created with the application “${app.name}”.`
    : 'Not stated. Ask the person who invited you.'
}

// InvitedTo describes the network of an invitation. The visitor has no pin yet, so nothing can be verified.
export const InvitedTo = ({ i }: { i: Invited }) => (
  <Panel title="The network" actions={<Mark kind="reported" />}>
    <Facts
      rows={[
        ['What it does', purposeOf(i)],
        ['Members', i.members?.map(name => plain(name)).join(', ') ?? UNKNOWN],
        [
          'Nodes',
          i.nodes === 'confidential' ? (
            'Confidential: all nodes report hardware attestation.'
          ) : i.nodes === 'virtual' ? (
            <div>
              <b>Not confidential</b>
              <p>The network has virtual nodes. Their operator can read all its data.</p>
            </div>
          ) : (
            UNKNOWN
          ),
        ],
      ]}
    />
    <p className="small muted">
      Reported by the managed service, and not verified. After you accept, <i>Trust</i> can verify the evidence of the
      nodes.
    </p>
  </Panel>
)
