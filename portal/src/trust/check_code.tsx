// The check code that two people compare. Its first part covers a member's keys, as on the command line. Its second
// is the start of the service's fingerprint, so that the same call shows whether both have the same service.
// People read words. The digits are for a call with somebody whose command wrote to a pipe, which gets no words.
import * as db from '../crypto/db'
import { useDerived } from '../ui/derived'
import { Button } from '../ui/ui'
import { wordsOf } from './check_words'

const SERVICE_DIGITS = 24 // a false service would need a second preimage of 96 bits

export const serviceCode = (fingerprint: string) => fingerprint.slice(0, SERVICE_DIGITS).replace(/(....)(?!$)/g, '$1 ')

const Words = ({ label, digits }: { label: string; digits: string }) => (
  <div>
    <p className="small">{label}</p>
    <p className="check-words" translate="no" lang="en">
      {wordsOf(digits).join(' ')}
    </p>
  </div>
)

export const CheckCode = ({ keys, service }: { keys: string; service?: string }) => (
  <div className="codes">
    <Words label="Keys" digits={keys} />
    {service && <Words label="Service" digits={serviceCode(service)} />}
    <div className="small">
      <p>In digits, if the other person sees no words</p>
      <div translate="no">
        <p className="check-code">{keys}</p>
        {service && <p className="service-code">{serviceCode(service)}</p>}
      </div>
    </div>
  </div>
)

// CodeToHear is the code of another member's keys, with the service that this browser knows.
export function CodeToHear({ network, keys }: { network: string; keys: string }) {
  const service = useDerived(async () => (await db.pin(network))?.key ?? '', [network]).value
  return service === undefined ? '…' : <CheckCode keys={keys} service={service} />
}

// CodeToRead is an invitee's own code. Only the invitee can say that the service was compared. The admission does not
// show it: a false service admits anybody, also without a call.
export const CodeToRead = ({ keys, pin }: { keys: string; pin?: db.Pin }) => (
  <>
    <CheckCode keys={keys} service={pin?.key} />
    {pin?.how === 'first seen' && (
      <div className="row">
        <Button onPress={() => void db.changePin(pin, now => ({ ...now, how: 'check code' }))}>
          They have the same code
        </Button>
        <span className="small">Choose this when they have confirmed all of it.</span>
      </div>
    )}
  </>
)
