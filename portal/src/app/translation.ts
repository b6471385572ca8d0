// Lets a browser translate the pages.
//
// A translator merges, replaces and moves the text nodes of a sentence, while React still holds the old nodes. React
// would then throw when it removes such a node, and would write a new count or verdict into a node that nobody sees.
// So this file remembers how a sentence looked before the translator came, and puts that back just before React
// changes the sentence. The translator then finds new English text, and translates it again.

// LITERAL is whatever the styles set in fixed width: codes, hashes, commands, logs, and the texts that members sign.
const LITERAL = 'code, pre, kbd, textarea, .mono, .hash, .diff, .log, .method'

// Child is a node as React has left it. Only a text node has a text.
interface Child {
  node: ChildNode
  text?: string
}

const originals = new WeakMap<Node, Child[]>() // of each element whose content is translated
const homes = new WeakMap<Node, Node>() // the element that had a node before the translation
let observer: MutationObserver
let translatorRuns = false

const isText = (node: Node): node is Text => node.nodeType === Node.TEXT_NODE
const isWrapper = (node: unknown) => node instanceof Node && node.nodeName === 'FONT' // of Chrome and Edge

// allowTranslation must run before the first render.
export function allowTranslation() {
  observer = new MutationObserver(noteOthers)
  observer.observe(document.body, {
    subtree: true,
    childList: true,
    characterDataOldValue: true,
    attributeFilter: ['class'],
  })
  // These five are all the ways in which React changes the content of an element.
  for (const name of ['appendChild', 'insertBefore', 'removeChild'] as const) {
    const native = Node.prototype[name] as (...args: unknown[]) => Node
    Object.defineProperty(Node.prototype, name, {
      value(this: Node, ...args: unknown[]) {
        if (isWrapper(args[0])) yieldToTranslator()
        return write(this, () => native.apply(this, args))
      },
    })
  }
  for (const name of ['nodeValue', 'textContent']) {
    const native = Object.getOwnPropertyDescriptor(Node.prototype, name)!.set!
    Object.defineProperty(Node.prototype, name, {
      set(this: Node, text: string) {
        const parent = this.parentNode
        if (isWrapper(this)) yieldToTranslator()
        write(this, () => {
          // React writes the only text of an element into whichever node is there. If that was the translator's, it is gone now.
          if (isText(this) && parent && !this.parentNode) parent.replaceChildren(text)
          else native.call(this, text)
        })
      },
    })
  }
}

// yieldToTranslator is for a translator that runs as a script of the page, and so calls the same methods as React.
function yieldToTranslator() {
  translatorRuns = true
  queueMicrotask(() => {
    translatorRuns = false
  })
}

// write undoes the translation around a node, and then makes a change of React.
function write<T>(node: Node, change: () => T): T {
  if (translatorRuns) return change()
  noteOthers(observer.takeRecords())
  // The elements further out count too: a translation can move words from <b> into the sentence around it.
  const around: Node[] = []
  for (let at: Node | null = node; at; at = homes.get(at) ?? at.parentNode) around.unshift(at)
  around.forEach(restore)
  const result = change()
  markLiterals(observer.takeRecords())
  return result
}

// noteOthers works out from the changes that React did not make how their elements looked before.
function noteOthers(records: MutationRecord[]) {
  if (!records.length) return
  markLiterals(records)
  const children = new Map<Node, ChildNode[]>()
  const texts = new Map<Node, string>()
  const translated = new Set<Node>()
  for (const r of records.toReversed()) {
    if (r.type === 'characterData') {
      texts.set(r.target, r.oldValue!)
      if (r.target.parentNode) translated.add(r.target.parentNode)
    } else if (r.type === 'childList') {
      const added: Node[] = [...r.addedNodes]
      const removed = [...r.removedNodes] as ChildNode[]
      const before = (children.get(r.target) ?? [...r.target.childNodes]).filter(node => !added.includes(node))
      before.splice(before.indexOf(r.previousSibling as ChildNode) + 1, 0, ...removed)
      children.set(r.target, before)
      // Libraries and password managers add and remove elements too. Those changes have to stay.
      if (removed.some(isText) || added.some(isWrapper)) translated.add(r.target)
    }
  }
  for (const element of translated) {
    if (originals.has(element) || isWrapper(element) || element === document.body) continue
    const nodes = children.get(element) ?? [...element.childNodes]
    originals.set(
      element,
      nodes.map(node => ({ node, text: isText(node) ? (texts.get(node) ?? node.data) : undefined })),
    )
    for (const node of nodes) if (!homes.has(node)) homes.set(node, element)
  }
}

// restore gives an element its English content back. Nodes that are in their place stay there, and keep the focus.
function restore(element: Node) {
  const children = originals.get(element)
  if (!children) return
  originals.delete(element)
  const own = new Set(children.map(child => child.node))
  for (const node of [...element.childNodes]) if (!own.has(node)) node.remove()
  children.forEach(({ node, text }, i) => {
    const present = element.childNodes[i]
    if (!present) (element as Element).append(node)
    else if (present !== node) present.before(node)
    if (isText(node)) node.data = text!
    homes.delete(node)
    restore(node)
  })
}

// markLiterals keeps new elements in fixed width out of the translation.
function markLiterals(records: MutationRecord[]) {
  for (const r of records) {
    for (const node of r.type === 'attributes' ? [r.target] : r.addedNodes) {
      if (!(node instanceof Element)) continue
      if (node.matches(LITERAL)) node.setAttribute('translate', 'no')
      for (const inner of node.querySelectorAll(LITERAL)) inner.setAttribute('translate', 'no')
    }
  }
}
