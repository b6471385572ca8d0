// The passphrase of members' keys in the tests.
export const PASSPHRASE = 'correct horse'

// choosePassphrase fills the fields of a new key.
export async function choosePassphrase(at) {
  for (const label of ['Passphrase of your key file', 'Repeat the passphrase']) await at.getByLabel(label).fill(PASSPHRASE)
}

// typeWhenAsked runs in the page. Each reload locks the keys, so it plays the member who then types the passphrase,
// which counts as a step. It presses Enter only in a form that does nothing but unlock.
export function typeWhenAsked(passphrase) {
  const asked = new WeakSet()
  new MutationObserver(() => {
    for (const form of document.querySelectorAll('form[data-unlock]')) {
      if (asked.has(form)) continue
      asked.add(form)
      const field = form.querySelector('input')
      Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, 'value').set.call(field, passphrase) // React watches the element's own setter
      field.dispatchEvent(new Event('input', { bubbles: true }))
      if (form.dataset.unlock === 'alone') setTimeout(() => form.requestSubmit())
    }
  }).observe(document, { childList: true, subtree: true })
}

// pressToSign presses a button that signs. A member who has just typed the passphrase presses Enter for the main one.
export async function pressToSign(button) {
  await button.and(button.page().getByRole('button', { disabled: false })).waitFor() // a trial click would count as a step
  const field = button.page().locator('form[data-unlock="with action"] input')
  const byEnter = (await field.count()) === 1 && (await button.getAttribute('class')).includes('primary')
  await (byEnter ? field.press('Enter') : button.click())
}
