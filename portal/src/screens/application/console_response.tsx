// The response to a call of the console, with the receipt of what it wrote.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import { lacks } from '../../network/kind'
import type { Outcome } from '../../call/once'
import { indented, readable } from '../../ui/data'
import { Badge, Button, Copyable, Facts, Notice, Panel, ProblemView, Status, bytes, download, plain } from '../../ui/ui'
import { savedReceipt } from '../../verify/saved_receipt'
import { VerdictBox } from '../../verify/verdict'
import { Verifier } from '../../verify/verifier'
import type { PageProps } from '../../network/page'
import { statusOf } from './requests'
import { Steps } from '../../verify/steps'

const SHOWN_MAX = 20_000 // bytes

interface Props extends PageProps {
  response: Outcome
  endpoint: string
  refusalAdvice: string
}

export function ResponseView({ n, trust, response, endpoint, refusalAdvice }: Props) {
  const { status, body, headers, receipt } = response
  const tx = headers['x-ms-ccf-transaction-id'] ?? ''
  const state = headers['x-synod-status']
  const wrote = Boolean(state) && headers['x-synod-wrote'] !== 'nothing'
  const [tone, name] = statusOf(status)
  const long = body.length > SHOWN_MAX
  return (
    <>
      <Panel title="Response" actions={<Badge tone={tone}>{name}</Badge>}>
        {response.cut && (
          <Notice tone="attention">The body is incomplete. The console reads at most 7 MiB, for 30 s.</Notice>
        )}
        {status === 202 && headers['retry-after'] && <p>The response is not ready. Send the request again.</p>}
        {status === 401 && <p>{refusalAdvice}</p>}
        {body.length ? (
          <Copyable label="The response" text={plain(indented(readable(body.subarray(0, SHOWN_MAX), long)))} />
        ) : (
          <p className="muted">The response has no body.</p>
        )}
        <div className="row">
          {status >= 500 && !n.attached && (
            <Link
              className="button"
              href={`/networks/${n.name}/requests?${new URLSearchParams({ show: 'failed', q: endpoint })}`}
            >
              See why it failed
            </Link>
          )}
          {body.length > 0 && (
            <Button onPress={() => download('response', body)}>
              Download {long && 'all '}
              {bytes(body.length)}
            </Button>
          )}
        </div>
        <details>
          <summary>Headers</summary>
          <Facts rows={Object.entries(headers).map(([k, v]) => [plain(k), plain(v)])} />
        </details>
        {!wrote && tx && (
          <p className="small muted">Read at transaction {plain(tx)}. Nothing was written, so there is no receipt.</p>
        )}
      </Panel>
      {receipt && tx && <Receipt n={n} trust={trust} tx={tx} receipt={receipt} />}
      {wrote && state !== 'Invalid' && !receipt && (
        <Notice tone="attention">
          <p>
            Transaction {plain(tx)} has no receipt yet. Look for it{' '}
            <Link href={`/networks/${n.name}/ledger/${tx}`}>in the ledger</Link> before you send the request again.
          </p>
        </Notice>
      )}
    </>
  )
}

function Receipt({ n, trust, tx, receipt }: PageProps & { tx: string; receipt: NonNullable<Outcome['receipt']> }) {
  const q = useQuery({
    queryKey: ['receipt', trust.pin?.key, tx, receipt],
    staleTime: Infinity,
    queryFn: () => {
      const v = new Verifier()
      return v.receipt(receipt.bytes, { serviceCert: trust.pin?.certificate ?? '', tx }).finally(() => v.end())
    },
  })
  return (
    <VerdictBox kind={q.data && (q.data.verified ? 'verified' : 'refused')}>
      <Panel
        title="Receipt"
        actions={
          q.data && (
            <Badge tone={q.data.verified ? 'healthy' : 'failed'}>{q.data.verified ? 'Verified' : 'Not verified'}</Badge>
          )
        }
      >
        {q.isPending && <Status tone="working">Verifying…</Status>}
        {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
        {q.data && (
          <p>
            {q.data.verified
              ? `Transaction ${q.data.transaction_id} is in the ledger of the service that you trust. The receipt does not prove the response’s body.`
              : q.data.error}
          </p>
        )}
        <div className="row">
          <Button onPress={() => download(`receipt-${tx}.json`, savedReceipt(receipt), 'application/json')}>
            Download receipt
          </Button>
          {!lacks(n, 'tables') && (
            <Link className="button" href={`/networks/${n.name}/tables?${new URLSearchParams({ at: tx })}`}>
              Public tables
            </Link>
          )}
        </div>
        {q.data?.steps && (
          <details>
            <summary>What this browser checked</summary>
            <Steps steps={q.data.steps} />
          </details>
        )}
      </Panel>
    </VerdictBox>
  )
}
