// The endpoints that app.json names.
import { page } from 'kit/app'
import html from '../web/index.html'
import script from '../web/main.ts?browser'
import css from '../web/page.css'

export { openedRows, openRows, ownOpenings } from './openings'
export { overview } from './overview'
export { answer, answered, ask, preview } from './questions'
export { earlierRows, ownRows, submit, withdraw } from './rows'

export const home = page({ html, script, css })
