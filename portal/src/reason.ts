// A proposal's reason and a ballot's comment. internal/base/reason has the same rules, and the cases that
// both must read alike.
export interface Reason {
  title?: string
  description?: string
  links?: string[]
}

// In characters; links is their number.
export const limits = { title: 200, description: 10000, links: 20, link: 2000, comment: 2000 }

// Without a user name and other alphabets, every reader sees the same host.
const LINK = /^https?:\/\/[A-Za-z0-9.-]+(:\d{1,5})?([/?#][!-~]*)?$/

const fits = (v: unknown, max: number): v is string =>
  typeof v === 'string' && v.length <= 2 * max && [...v].length <= max
export const tooLong = (v: unknown, max: number) => (fits(v, max) ? undefined : `Use at most ${max} characters.`)
const wellFormed = (s: string) => s.replace(/\p{Cs}/gu, '\ufffd')

function linksFault(links: unknown): string | undefined {
  if (!Array.isArray(links) || links.length > limits.links) return `Use at most ${limits.links} links.`
  const bad = links.findIndex(l => !fits(l, limits.link) || !LINK.test(l))
  if (bad < 0) return undefined
  return tooLong(links[bad], limits.link) ?? `Link ${bad + 1} must begin with https:// or http:// and a host name.`
}

// faultsOf says what is wrong with each field.
export const faultsOf = ({ title = '', description = '', links = [] }: Partial<Record<keyof Reason, unknown>>) => ({
  title: tooLong(title, limits.title) ?? (/[\r\n]/.test(title as string) ? 'Use one line.' : undefined),
  description: tooLong(description, limits.description),
  links: linksFault(links),
})

// readReason reads the field "reason" of a proposal. What breaks a rule is no reason, and is shown as raw text.
export function readReason(v: unknown): Reason | undefined {
  if (!v || typeof v !== 'object' || Array.isArray(v)) return undefined
  const { title, description, links, ...rest } = v as Reason
  if (Object.keys(rest).length || Object.values(faultsOf(v)).some(Boolean)) return undefined
  if (!title && !description && !links?.length) return undefined
  return {
    title: title ? wellFormed(title) : undefined,
    description: description ? wellFormed(description) : undefined,
    links: links?.length ? links : undefined,
  }
}

// splitReason separates the text of a proposal into its reason and all else.
export function splitReason(text: string): { reason?: Reason; rest: string } {
  const { reason: given, ...rest } = JSON.parse(text)
  const reason = readReason(given)
  return { reason, rest: reason ? JSON.stringify(rest) : text }
}

// The dot matches none of JavaScript's four line ends, so no code can hide in the comment.
const COMMENT = /^\/\/ comment: (".*")\r?\n/

export function withComment(script: string, comment: string): string {
  const quoted = JSON.stringify(comment).replace(/[\u2028\u2029]/g, c => `\\u${c.charCodeAt(0).toString(16)}`)
  return comment ? `// comment: ${quoted}\n${script}` : script
}

// splitComment separates the script of a ballot into its comment and its code.
export function splitComment(script: string): { comment?: string; code: string } {
  const [line = '', quoted = 'null'] = COMMENT.exec(script) ?? []
  try {
    const comment: unknown = JSON.parse(quoted)
    if (fits(comment, limits.comment)) return { comment: wellFormed(comment), code: script.slice(line.length) }
  } catch {
    // an ordinary line of the script
  }
  return { code: script }
}
