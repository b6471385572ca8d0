// The guard against paths that are not in their normal form. URL resolves dot segments and backslashes, and
// routers decode %61. The node does neither, so a caller would reach a route with the policies of another.

const needlessEscape = /%(2[de]|3\d|[46][1-9a-f]|[57][\da]|5f|7e)/i // of a letter, a digit, or one of -._~

// normalURL returns the URL of a request, or undefined if the request must be refused.
export function normalURL(host: string, path: string, query: string): string | undefined {
  if (path.includes('%') && needlessEscape.test(path)) return undefined
  const url = query ? `https://${host}${path}?${query}` : `https://${host}${path}`
  return needsParser.test(`${host} ${path} ${query}`) ? parsedURL(url, path) : url
}

const escaped = (path: string): string => path.replace(/[^\w/%.~!$&'()*+,;=:@-]/gu, encodeURIComponent)

function parsedURL(url: string, path: string): string | undefined {
  const parsed = URL.parse(url)
  return parsed && escaped(parsed.pathname) === escaped(path) ? parsed.href : undefined
}

const octet = /(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)/.source
const ipv4 = `(?:${octet}\\.){3}${octet}`
const group = /[1-9a-f][\da-f]{0,3}/.source
const ipv6 = `\\[(?:${group}(?::${group}){0,3})?::${group}(?::${group})?\\]`
// A name is an address if its last label is a number, and xn-- begins Punycode.
const name = /(?:(?!xn--)[a-z\d_-]+\.)*(?!xn--)[a-z][a-z\d_-]*/.source
// From 1 to 65499, without the default.
const port = /(?!443 )(?:[1-5]\d{4}|[1-9]\d{0,3}|6[0-4]\d{3}|65[0-4]\d\d)/.source

const plainHost = `(?:${ipv4}|${name}|${ipv6})(?::${port})?`
const plainPath = /(?:\/(?!\.\.?[/ ])[\w%.~!$&'()*+,;=:@-]*)+/.source
const plainQuery = /[!$-&(-;=?-~]*/.source

// Parsing a URL costs several times as much as the rest of a request. URL accepts plain parts, and changes none of
// them. None has a space, so spaces can separate them. The expression is negative because a match costs an array.
const needsParser = new RegExp(`(?!${plainHost} ${plainPath} ${plainQuery}$)`, 'y')
