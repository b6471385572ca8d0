import { TextDecoder, TextEncoder } from '@exodus/bytes/encoding-lite.js'
import { install } from './lib/install'

install({ TextEncoder, TextDecoder })
