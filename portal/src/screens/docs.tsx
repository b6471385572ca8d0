// The documentation of this release: the Markdown files of docs and some READMEs, as manual.mjs packs them.
import { useQuery } from '@tanstack/react-query'
import { lexer } from 'marked'
import { useEffect, useMemo, type ReactNode } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import { Copyable, EmptyState, Loading, ProblemView, Search, Title } from '../ui/ui'

// Node is what marked reads, as far as it is shown.
interface Node {
  type: string
  text?: string
  tokens?: Node[]
  depth?: number // of headings
  href?: string
  ordered?: boolean // of lists
  start?: number | ''
  items?: Node[]
  header?: Node[] // of tables
  rows?: Node[][]
}

type Docs = Record<string, string> // Markdown by path without .md; '' is the index

const load = async (): Promise<Docs> => (await fetch('/portal/manual.json')).json()

// pictures has the address of each diagram, by its path from this file.
const pictures = import.meta.glob<string>('../../../docs/**/*.svg', { eager: true, query: '?url', import: 'default' })

// pictureOf returns the address of a page's picture, or undefined if the portal does not have it.
const pictureOf = (href: string, page: string): string | undefined =>
  pictures[`../../..${new URL(href, `http://x/docs/${page}`).pathname}`]

// slug is the anchor of a heading, as links in the files name it.
const slug = (s: string) =>
  s
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\- _]/gu, '')
    .replace(/ /g, '-')

const textOf = (nodes?: Node[]): string =>
  (nodes ?? []).map(t => (t.tokens ? textOf(t.tokens) : (t.text ?? ''))).join('')

// target returns where a link of a page leads: to another page, or undefined for files that are not
// in the portal.
export function target(href: string, page: string, docs: Docs): string | undefined {
  if (/^https?:/.test(href)) return href
  const [file, anchor] = href.split('#') as [string, string | undefined]
  const at = file
    ? new URL(file, `http://x/docs/${page}`).pathname.replace(/^\/(docs\/){0,2}/, '').replace(/(^index)?\.md$|\/$/, '')
    : page
  if (!(at in docs) && !Object.keys(docs).some(d => d.startsWith(`${at}/`))) return undefined
  return `/docs/${at}${anchor ? `#${anchor}` : ''}`
}

export function DocsPage({ page }: { page: string }) {
  const [, go] = useLocation()
  const filter = new URLSearchParams(useSearch()).get('q') ?? ''
  const q = useQuery({ queryKey: ['docs'], queryFn: load, staleTime: Number.POSITIVE_INFINITY })
  const docs = q.data
  const inside = Object.keys(docs ?? {}).filter(d => page && d.startsWith(`${page}/`))
  const source =
    docs?.[page] ??
    (docs && inside.length
      ? `# ${page}\n\n${inside.map(d => `- [${headingOf(docs[d]!)}](/${d}.md)`).join('\n')}`
      : undefined)
  const tokens = useMemo(() => (source === undefined ? [] : (lexer(source) as unknown as Node[])), [source])
  const first = tokens.find(t => t.type === 'heading')
  const sections = tokens.filter(t => t.type === 'heading' && t.depth === 2)
  useEffect(() => {
    if (tokens.length && location.hash)
      document.getElementById(decodeURIComponent(location.hash.slice(1)))?.scrollIntoView()
  }, [tokens])
  const section = sectionOf(page, docs?.[''] ?? '')
  const crumb = page ? (
    <>
      <Link href="/docs">Documentation</Link>
      {section && (
        <>
          {' / '}
          <Link href={`/docs#${slug(section)}`}>{section}</Link>
        </>
      )}
    </>
  ) : undefined
  if (q.isLoading) return <Loading what="the documentation" />
  if (!docs) return <ProblemView error={q.error} retry={() => void q.refetch()} />
  const search = (
    <Search
      key={page}
      label="Search the documentation"
      value={filter}
      onChange={v => go(`/docs${v ? `?q=${encodeURIComponent(v)}` : ''}`, { replace: true })}
    />
  )
  if (filter)
    return (
      <>
        <Title>Documentation</Title>
        {search}
        <Results docs={docs} words={filter} />
      </>
    )
  if (source === undefined) {
    return (
      <>
        <Title crumb={crumb}>Page not found</Title>
        <EmptyState
          icon="docs"
          action={
            <Link className="button" href="/docs">
              All pages
            </Link>
          }
        >
          The documentation has no page {page}.
        </EmptyState>
      </>
    )
  }
  const r = (t: Node[]) => t.map((x, i) => <Block key={i} t={x} page={page} docs={docs} />)
  return (
    <>
      <Title crumb={crumb}>{first && page ? textOf(first.tokens) : 'Documentation'}</Title>
      {!page && search}
      <div className={`docs ${sections.length > 2 ? 'with-toc' : ''}`}>
        <article className="panel">{r(tokens.filter(t => t !== first))}</article>
        {sections.length > 2 && (
          <nav aria-label="On this page">
            <h2>On this page</h2>
            <ul>
              {sections.map(s => (
                <li key={s.text}>
                  <a href={`#${slug(textOf(s.tokens))}`}>{textOf(s.tokens)}</a>
                </li>
              ))}
            </ul>
          </nav>
        )}
      </div>
    </>
  )
}

const headingOf = (text: string) => /^#+ (.+)$/m.exec(text)?.[1] ?? ''

// sectionOf returns the heading below which the index lists a page, or else the list of its directory.
function sectionOf(page: string, index: string) {
  const parts = index.split(/^## /m).slice(1)
  const listing = (name: string) => parts.find(part => part.includes(`](${name}.md`))
  const found = listing(page) ?? listing(`../${page}`) ?? listing(`${page.split('/')[0]}/README`)
  return found?.split('\n')[0]
}

// Results lists the pages that have all words, best first, with the line that has the first one.
function Results({ docs, words }: { docs: Docs; words: string }) {
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean)
  const found = Object.entries(docs)
    .filter(([page, text]) => page && wanted.every(w => text.toLowerCase().includes(w)))
    .map(([page, text]) => {
      const title = headingOf(text)
      const line =
        text.split('\n').find(l => wanted.every(w => l.toLowerCase().includes(w))) ??
        text.split('\n').find(l => l.toLowerCase().includes(wanted[0]!)) ??
        ''
      const score =
        (wanted.every(w => title.toLowerCase().includes(w)) ? 1000 : 0) + text.toLowerCase().split(wanted[0]!).length
      return {
        page,
        title,
        line: line
          .replace(/[#|`*[\]]/g, ' ')
          .replace(/\([^)]*\.md[^)]*\)/g, '')
          .trim()
          .slice(0, 200),
        score,
      }
    })
    .sort((a, b) => b.score - a.score)
  if (!found.length)
    return (
      <EmptyState icon="docs" title="Nothing found">
        No page has all of these words.
      </EmptyState>
    )
  return (
    <section className="panel" aria-label="Results">
      <ul className="steps plain">
        {found.slice(0, 30).map(f => (
          <li key={f.page}>
            <div className="body">
              <Link data-row href={`/docs/${f.page}`}>
                <b>{f.title}</b>
              </Link>
              <div className="muted">{f.line}</div>
            </div>
          </li>
        ))}
      </ul>
    </section>
  )
}

function Block({ t, page, docs }: { t: Node; page: string; docs: Docs }): ReactNode {
  const all = (ts?: Node[]) => (ts ?? []).map((x, i) => <Block key={i} t={x} page={page} docs={docs} />)
  switch (t.type) {
    case 'heading': {
      const H = `h${Math.min(t.depth ?? 2, 4)}` as 'h2'
      return <H id={slug(textOf(t.tokens))}>{all(t.tokens)}</H>
    }
    case 'paragraph':
      return <p>{all(t.tokens)}</p>
    case 'text':
      return t.tokens ? all(t.tokens) : t.text
    case 'escape':
      return t.text
    case 'strong':
      return <b>{all(t.tokens)}</b>
    case 'em':
      return <em>{all(t.tokens)}</em>
    case 'codespan':
      return <code>{t.text}</code>
    case 'br':
      return <br />
    case 'code':
      return <Copyable text={t.text ?? ''} label="Code" />
    case 'list':
      return t.ordered ? <ol start={t.start || 1}>{all(t.items)}</ol> : <ul>{all(t.items)}</ul>
    case 'list_item':
      return <li>{all(t.tokens)}</li>
    case 'blockquote':
      return <blockquote>{all(t.tokens)}</blockquote>
    case 'table': {
      const header = t.header ?? []
      return (
        <div className="table" tabIndex={0} role="group" aria-label="Table">
          <table>
            {header.some(c => c.text) && (
              <thead>
                <tr>
                  {header.map((c, i) => (
                    <th key={i}>{all(c.tokens)}</th>
                  ))}
                </tr>
              </thead>
            )}
            <tbody>
              {t.rows?.map((row, i) => (
                <tr key={i}>
                  {row.map((c, j) => (
                    <td key={j}>{all(c.tokens)}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )
    }
    case 'image': {
      const src = pictureOf(t.href ?? '', page)
      return src ? <img src={src} alt={t.text} /> : null
    }
    case 'link': {
      const to = target(t.href ?? '', page, docs)
      if (!to) return all(t.tokens)
      return /^https?:/.test(to) ? (
        <a href={to} rel="noreferrer">
          {all(t.tokens)}
        </a>
      ) : (
        <Link href={to}>{all(t.tokens)}</Link>
      )
    }
    default:
      return null
  }
}
