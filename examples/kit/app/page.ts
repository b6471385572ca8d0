import type * as ccfapp from '@microsoft/ccf-app'
import kitStyle from '../web/style.css'
import { base64, sha256 } from './bytes'

interface Parts {
  /** A whole document, without scripts and styles. */
  html: string
  script: string
  css?: string
}

/**
 * Returns a handler that serves the parts as one document. Its content policy allows only this
 * script and this style, and requests only to the page's own origin.
 */
export function page({ html, script, css = '' }: Parts): ccfapp.EndpointFn {
  return () => {
    const style = kitStyle + css
    const policy = [
      "default-src 'none'",
      `script-src '${hash(script)}'`,
      `style-src '${hash(style)}'`,
      "connect-src 'self'",
      'img-src data:',
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
      "require-trusted-types-for 'script'",
    ]
    // Without an icon, browsers ask for /favicon.ico. A module runs after the document is read.
    const head = `<link rel="icon" href="data:,"><style>${style}</style><script type="module">${script}</script>`
    return {
      headers: {
        'content-type': 'text/html; charset=utf-8',
        'content-security-policy': policy.join('; '),
        'x-content-type-options': 'nosniff',
        'referrer-policy': 'no-referrer',
        'cache-control': 'no-cache',
      },
      body: html.replace('</head>', () => `${head}</head>`),
    }
  }
}

const hash = (text: string) => `sha256-${base64(sha256(text))}`
