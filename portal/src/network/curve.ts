// The curves of a network's keys.
import type { Curve } from '../intents'

export const DEFAULT_CURVE: Curve = 'secp256r1'

export const curveNames: Record<Curve, string> = { secp384r1: 'P-384', secp256r1: 'P-256' }
