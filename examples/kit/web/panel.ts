// The part of a page in which users create, import and choose their keys.
import { download, el, fill, onSubmit } from './dom'
import { createIdentity, forgetIdentity, type Identity, identities, importIdentity } from './identity'

const chosenKey = 'kit.identity'

/**
 * Shows the panel in `parent`. It calls `onChange` at the start, and whenever another key is in use.
 * `options.data` is the user data that the command for members suggests.
 */
export async function identityPanel(
  parent: Element,
  onChange: (who: Identity | undefined) => unknown,
  options: { data?: string; access?: (who: Identity) => Node } = {},
): Promise<void> {
  async function show(id: string | null, focus = true): Promise<void> {
    const all = (await identities()).sort((a, b) => a.name.localeCompare(b.name))
    const who = all.find(one => one.id === id) ?? all.at(0)
    localStorage.setItem(chosenKey, who?.id ?? '')
    const forms = newKeyForms(added => show(added.id))
    if (who) {
      const select = el(
        'select',
        {},
        ...all.map(one => el('option', { value: one.id, selected: one === who }, one.name)),
      )
      select.onchange = () => show(select.value)
      const forget = async () => {
        if (!confirm(`Delete the key of ${who.name} from this browser? This cannot be undone.`)) return
        await forgetIdentity(who.id)
        await show(null)
      }
      fill(
        parent,
        el(
          'div',
          { class: 'row' },
          el('label', {}, 'Key in use', select),
          button('Download certificate', 'secondary', () => download(fileOf(who), who.certificate)),
          button('Delete key', 'danger', forget),
        ),
        el('p', { class: 'muted' }, 'User ID: ', el('code', { 'data-certificate': who.certificate }, who.id)),
        options.access
          ? el('details', {}, el('summary', {}, 'How to get access'), options.access(who))
          : enrolment(who, options.data),
        el('details', {}, el('summary', {}, 'Add another key'), forms),
      )
    } else {
      fill(parent, el('p', { class: 'muted' }, 'Your key signs your requests. It never leaves this browser.'), forms)
    }
    if (focus) parent.querySelector<HTMLElement>('select, input')?.focus()
    onChange(who)
  }
  await show(localStorage.getItem(chosenKey), false)
}

const button = (text: string, kind: string, onclick: () => unknown) =>
  el('button', { type: 'button', class: kind, onclick }, text)

// The name goes into a command, so it has only characters that mean nothing to a shell.
const fileOf = (who: Identity) =>
  `${
    who.name
      .toLowerCase()
      .match(/[\p{L}\p{N}]+/gu)
      ?.join('-') ?? 'user'
  }_cert.pem`

function enrolment(who: Identity, data?: string): HTMLElement {
  const flag = data ? ` --data '${data.replaceAll("'", "'\\''")}'` : ''
  return el(
    'details',
    {},
    el('summary', {}, 'How to get access'),
    el('p', {}, 'Send your certificate to a member. The member proposes you as a user, and the others vote:'),
    el('pre', {}, `synod user add ${fileOf(who)}${flag} --as MEMBER`),
    el('p', {}, 'A member of a managed network can also do this in the portal, under New proposal.'),
  )
}

function newKeyForms(added: (who: Identity) => Promise<void>): HTMLElement {
  const name = el('input', { name: 'name', required: true, maxlength: 64, pattern: '.*\\S.*', autocomplete: 'off' })
  const create = el('form', {}, el('label', {}, 'Name for a new key', name), el('button', {}, 'Create key'))
  onSubmit(create, async () => added(await createIdentity(name.value.trim())))

  const files = el('input', { type: 'file', required: true, multiple: true })
  const label = el('label', {}, 'Or your certificate and key files', files)
  const load = el('form', {}, label, el('button', { class: 'secondary' }, 'Import key'))
  onSubmit(load, async () => {
    const texts = await Promise.all([...(files.files ?? [])].map(file => file.text()))
    // PEM is ASCII, so a file in UTF-16 differs only by its zero bytes.
    await added(await importIdentity(texts.join('\n').replaceAll('\0', '')))
  })
  return el('div', { class: 'grid' }, create, load)
}
