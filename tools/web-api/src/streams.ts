import * as streams from 'web-streams-polyfill'
import { install } from './lib/install'

install({ ...streams })
