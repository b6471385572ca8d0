// The functions that app.json names.
import './text'
import { page } from 'kit/app'
import html from '../web/index.html'
import script from '../web/main.ts?browser'
import css from '../web/style.css'

export * from './endpoints/browse'
export * from './endpoints/entries'
export * from './endpoints/keys'
export * from './endpoints/proofs'

export const home = page({ html, script, css })
