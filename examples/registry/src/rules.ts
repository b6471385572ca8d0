// The registration policy. Only constitution/issuers.js writes its table.
import * as ccfapp from '@microsoft/ccf-app'
import { HttpError } from 'kit/app'
import type { Rule, Rules } from './formats/responses'
import { txidOf } from './node'
import type { Statement } from './formats/statement'

const issuers = () => ccfapp.typedKv('public:ccf.gov.registry.issuers', ccfapp.string, ccfapp.json<Rule>())

const voteFor = (issuer: string) => txidOf(issuers().getVersionOfPreviousWrite(issuer) ?? 0)

const matches = (patterns: string[], text: string) =>
  patterns.some(pattern => (pattern.endsWith('*') ? text.startsWith(pattern.slice(0, -1)) : text === pattern))

const refused = (message: string) => new HttpError(403, 'PolicyFailed', message)

/** The rule that admits a statement, if the statement really is from the issuer that it names. */
export function ruleFor({ issuer, subject, contentType }: Statement): Rule & { vote: string } {
  const rule = issuers().get(issuer)
  if (!rule) throw refused(`Members have not admitted the issuer ${issuer}. Ask them to vote for set_registry_issuer.`)
  if (!matches(rule.subjects, subject)) {
    throw refused(`${rule.name} may not register the subject "${subject}". Allowed: ${rule.subjects.join(', ')}.`)
  }
  if (!matches(rule.contentTypes, contentType)) {
    throw refused(
      `${rule.name} may not register the content type "${contentType}". Allowed: ${rule.contentTypes.join(', ')}.`,
    )
  }
  return { ...rule, vote: voteFor(issuer) }
}

export function allRules(): Rules['issuers'] {
  const all: Rules['issuers'] = []
  issuers().forEach((rule, issuer) => {
    all.push({ issuer, ...rule, vote: voteFor(issuer) })
  })
  return all
}
