// Builds the page from nodes. Text is never parsed as HTML.

type Child = Node | string | number | null | undefined | false
type Attribute = string | number | boolean | undefined | ((event: never) => unknown)

/** Creates an element. A function in `attributes`, such as `onclick`, becomes a listener. */
export function el<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Record<string, Attribute> = {},
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag)
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value as EventListener)
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? '' : String(value))
  }
  fill(element, ...children)
  return element
}

/** Replaces the children. It leaves out null, undefined and false. */
export function fill(parent: Element, ...children: Child[]): void {
  const shown = children.filter(child => child !== null && child !== undefined && child !== false)
  parent.replaceChildren(...shown.map(child => (child instanceof Node ? child : String(child))))
}

export function byId<T extends HTMLElement = HTMLElement>(id: string): T {
  const element = document.getElementById(id)
  if (!element) throw new Error(`The page has no element with the ID ${id}.`)
  return element as T
}

/** Creates a table that scrolls sideways in a narrow window. A cell can also be a whole `td`. */
export function table(caption: string, headings: string[], rows: Child[][]): HTMLElement {
  const cell = (value: Child) =>
    value instanceof HTMLTableCellElement ? value : el('td', { class: typeof value === 'number' && 'num' }, value)
  const body = el('tbody')
  for (const row of rows) body.append(el('tr', {}, ...row.map(cell)))
  const numeric = (column: number) => body.rows[0]?.cells[column]?.classList.contains('num') && 'num'
  const head = el('tr', {}, ...headings.map((text, column) => el('th', { scope: 'col', class: numeric(column) }, text)))
  const content = el('table', {}, el('caption', {}, caption), el('thead', {}, head), body)
  return el('div', { class: 'scroll', role: 'region', 'aria-label': caption, tabindex: 0 }, content)
}

export function notice(parent: Element, kind: 'ok' | 'error' | 'info', text: string): void {
  fill(parent, el('p', { class: `notice ${kind}`, role: kind === 'error' ? 'alert' : 'status' }, text))
}

/** Runs `action` for a form, one at a time. The form shows the text that it returns, or its error. */
export function onSubmit(form: HTMLElement, action: (data: FormData) => Promise<unknown>): void {
  const result = form.appendChild(el('div', { class: 'result' }))
  form.addEventListener('submit', async event => {
    event.preventDefault()
    if (form.ariaBusy === 'true') return
    const data = new FormData(form as HTMLFormElement, event.submitter)
    form.ariaBusy = 'true'
    fill(result)
    try {
      const text = await action(data)
      if (typeof text === 'string') notice(result, 'ok', text)
    } catch (error) {
      notice(result, 'error', error instanceof Error ? error.message : String(error))
    } finally {
      form.ariaBusy = null
    }
  })
}

export function download(fileName: string, data: string | Uint8Array | ArrayBuffer): void {
  const href = URL.createObjectURL(new Blob([data as BlobPart], { type: 'application/octet-stream' }))
  el('a', { href, download: fileName }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
