// A person opens a link in Chromium, through the company's proxy, and signs in at Keycloak.
// The script prints the text of the page on which the person ends.
//
// usage: node browser.mjs ACCOUNT LINK [CODE]; CODE is a device code, which the person types
import { launch, open } from '../portal/browser.mjs'

const [account, link, code] = process.argv.slice(2)
const browser = await launch({ args: [`--proxy-server=${process.env.HTTPS_PROXY}`] })
const { page } = await open(browser, link, { typesPassphrase: false })
page.setDefaultTimeout(90000)
const button = name => page.getByRole('button', { name, exact: true })
const portal = new URL(link).pathname.startsWith('/portal/')
try {
  await page.goto(link)
  if (portal) await button('Sign in with Example').click()
  if (code) {
    await page.getByRole('textbox').fill(code)
    await button('Submit').click()
  }
  await page.getByLabel('Username or email').fill(account)
  await page.getByLabel('Password', { exact: true }).fill('only-for-tests')
  await button('Sign In').click()
  if (code) {
    await button('Yes').click()
    await page.getByText('Device Login Successful').waitFor()
  } else if (portal) {
    await page.waitForURL(link)
    await page.getByRole('row').filter({ hasText: /carol/i }).first().waitFor()
  } else {
    await page.waitForURL(url => url.hostname === '127.0.0.1')
  }
} finally {
  console.log(await page.locator('body').innerText())
  await browser.close()
}
