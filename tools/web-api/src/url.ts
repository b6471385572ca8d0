import './text'
import { URL, URLSearchParams } from 'whatwg-url'
import { install } from './lib/install'

install({ URL, URLSearchParams })
