import { Headers } from 'headers-polyfill'
import { install } from './lib/install'

install({ Headers })
