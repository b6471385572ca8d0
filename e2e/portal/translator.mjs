// Imitations of the browsers' translators, which need the internet themselves. A translation is the English text
// and an invisible mark. Playwright ignores this mark, so a test finds the same buttons and texts as ever.
import assert from 'node:assert/strict'

const MARK = '\u200b'

function translateForEver([style, mark]) {
  const isText = node => node.nodeType === Node.TEXT_NODE
  const wrap = text => Object.assign(document.createElement('font'), { textContent: text })
  const styles = {
    // Chrome joins neighbouring texts, and replaces each by an element.
    wraps: (node, text) => node.replaceWith(Object.assign(document.createElement('font'), { innerText: text })),
    // The same as a script of the page, which calls the methods that React calls.
    script(node, text) {
      node.parentNode.insertBefore(wrap(text), node)
      node.parentNode.removeChild(node)
    },
    // Others put in a text of their own, or write into the one that is there.
    swaps: (node, text) => node.replaceWith(text),
    overwrites: (node, text) => node.replaceData(0, node.length, text),
  }
  function translate(element) {
    if (!element.translate || element.matches('font, script, style, svg, option')) return
    const isNew = node => isText(node) && node.data.trim() && !node.data.includes(mark)
    if ([...element.childNodes].some(isNew)) {
      for (const node of [...element.childNodes].reverse()) {
        if (!isText(node) || !node.previousSibling || !isText(node.previousSibling)) continue
        node.previousSibling.appendData(node.data)
        node.remove()
      }
      for (const node of [...element.childNodes].filter(isNew)) styles[style](node, node.data + mark)
    }
    for (const child of [...element.children]) translate(child)
  }
  globalThis.translateNow = () => document.body && translate(document.body)
  setInterval(globalThis.translateNow, 50)
}

// translate has a translator of a style work on every page that somebody opens from now on.
export const translate = (who, style) => who.context.addInitScript(translateForEver, [style, MARK])

// compare returns what the page shows, and what React has rendered last.
function compare(mark) {
  globalThis.translateNow()
  const root = document.getElementById('root')
  const PORTAL = 4 // React's tags of a fiber
  const ELEMENT = 5
  const TEXT = 6
  function textOf(first) {
    let text = ''
    for (let fiber = first; fiber; fiber = fiber.sibling) {
      const only = fiber.tag === ELEMENT && !fiber.child && fiber.memoizedProps.children
      if (fiber.tag === TEXT) text += fiber.memoizedProps
      else if (['string', 'number'].includes(typeof only)) text += only
      else if (fiber.tag !== PORTAL) text += textOf(fiber.child)
    }
    return text
  }
  const container = root[Object.keys(root).find(key => key.startsWith('__reactContainer'))]
  const literals = [...document.querySelectorAll('code, pre, .mono, .hash, .check-words, .check-code, .diff, bdi')]
  return {
    shown: root.textContent.replaceAll(mark, ''),
    rendered: textOf(container.stateNode.current),
    spoilt: literals.map(e => e.textContent).filter(text => text.includes(mark)),
  }
}

// isCurrent checks that a translated page has no text of an earlier render, and has its codes and names as they are.
export async function isCurrent(who) {
  const { shown, rendered, spoilt } = await who.front().evaluate(compare, MARK)
  assert.doesNotMatch(shown, /This page cannot be shown/)
  assert.equal(shown, rendered, `${who.name} sees old text`)
  assert.deepEqual(spoilt, [], `${who.name} sees translated codes or names`)
}

export const isTranslated = locator =>
  locator.evaluate((element, mark) => {
    globalThis.translateNow()
    return element.textContent.includes(mark)
  }, MARK)
