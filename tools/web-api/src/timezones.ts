// The module synod:timezones: the offsets of IANA's time zones, for Intl.DateTimeFormat and toLocaleString.
import './intl'
import { histories, links } from 'moment-timezone/data/packed/latest.json'
import { provideHistories } from './intl/zone'
import { readHistory } from './intl/zone-history'

const historyOf = (name: string): string => histories[links[name] ?? name]

// IANA tells apart a few zones that are one for CLDR, and has dropped a few of CLDR's names.
provideHistories((name, id) => readHistory(JSON.parse(historyOf(name) ?? historyOf(id))))
