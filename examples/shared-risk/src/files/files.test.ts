import { ccf } from '@microsoft/ccf-app/global'
import { describe, expect, test } from 'synod:test'
import { header, rules } from '../testing/consortium'
import type { Mark } from './amounts'
import { bytesMax, readExposures, rowsMax } from './exposures'

type File = string | number[]
const read = (file: File, mark?: Mark) =>
  readExposures(rules, typeof file === 'string' ? ccf.strToBuf(file) : Uint8Array.from(file).buffer, mark)

const units = (text: string) => [...text].map(c => c.charCodeAt(0))
const utf16le = (text: string) => units(text).flatMap(u => [u & 255, u >> 8])
const utf16be = (text: string) => units(text).flatMap(u => [u >> 8, u & 255])
const windows = (text: string) => units(text.replace(/€/g, '\x80'))

const clean = `${header}Müller,Energy,Österreich,1234567.50\n"Peña, ""S.A.""",Real estate,España,900\n`
const rows = [
  ['Müller', 1, 123456750],
  ['Peña, "S.A."', 2, 90000],
]
const german = `Counterparty;Sector;Country;Amount (€)
Müller;Energy;Österreich;1.234.567,50 €
"Peña, ""S.A.""";Real estate;España;900,-
`
const records = [
  { counterparty: 'Müller', sector: 'Energy', country: 'Österreich', amount: 1234567.5 },
  { Amount: '900', Country: 'ESPANA', Sector: 'real_estate', Counterparty: 'Peña, "S.A."', id: { a: [1] } },
]

describe('gives the rows of the clean file', () => {
  const files: Record<string, File> = {
    clean,
    'byte-order mark': `\ufeff${clean}`,
    CRLF: clean.replace(/\n/g, '\r\n'),
    CR: clean.replace(/\n/g, '\r'),
    'no last line feed': clean.trim(),
    NFD: clean.normalize('NFD'),
    'UTF-16LE': utf16le(`\ufeff${clean}`),
    'UTF-16BE': utf16be(`\ufeff${clean}`),
    'UTF-16 without a mark': utf16le(clean),
    'semicolons and decimal commas': german,
    'Windows-1252': windows(german),
    tabs: german.replace(/;/g, '\t'),
    'sep=': `sep=|\r\n${german.replace(/;/g, '|')}`,
    'title and empty rows': `Exposures, by sector;;;\n"Q1\n;;;\n${german};;;\n\n`,
    'totals row': `${german}Summe;;;1.235.467,50\n`,
    'total without a label, and a remark': `${clean},,,1235467.5\nSource: core banking\n`,
    subtotals: clean
      .replace('50\n', '50\n,Energy Total,,1234567.50\n')
      .concat('Subtotal,,,900\nGrand total,,,1235467.50'),
    'repeated header': clean.replace('50\n', `50\n${header}`),
    'other columns, order and spaces':
      ',AMOUNT , Note,country,sector,counterparty,\n' +
      '1, "1,234,567.50" ,"two\nlines",österreich ,energy,="Müller",\n2,EUR 900,,España,Real\u00a0estate,"Peña,\n""S.A."""',
    JSON: JSON.stringify(records, null, 2),
    'JSON in an object': JSON.stringify({ title: 'Q1', exposures: records }),
    'JSON in UTF-16': utf16le(`\ufeff${JSON.stringify(records)}`),
    'JSON Lines': records.map(record => `${JSON.stringify(record)}\r\n`).join(''),
  }
  for (const [name, file] of Object.entries(files)) test(name, () => expect(read(file).rows).toEqual(rows))
})

const amounts = (...all: string[]) => header + all.map(amount => `X,Energy,España,"${amount}"\n`).join('')
const cents = (file: string, mark?: Mark) => read(file, mark).rows.map(row => row[2])

test('amounts', () => {
  expect(cents(amounts('1 234,5', '1\u202f234', '1.234', ',5', '0,125', '+7'))).toEqual([
    123450, 123400, 123400, 50, 13, 700,
  ])
  expect(cents(amounts("1'234.50", '12,34,567', '1.005', '0.30000000000000004'))).toEqual([123450, 123456700, 101, 30])
  expect(cents(amounts('8.25000050E+06', '1.234e3', '1.2345E+01'))).toEqual([825000050, 123400, 1235])
  expect(cents(amounts('1,234'), '.')).toEqual([123400])
  expect(cents(amounts('1,234'), ',')).toEqual([123])
  expect(() => read(amounts('1,5'), '.')).toThrow('Line 2: the amount is not a number with a decimal point')
})

test('a unit in a title or a remark refuses the file', () => {
  const units = ['(EUR millions)', '€ million', 'EUR m', '€bn', 'k€', 'TEUR', 'Tsd. Euro', 'in 1.000 EUR', 'EUR ’000']
  for (const unit of units) {
    expect(() => read(`Exposures ${unit}\n${clean}`)).toThrow('The title speaks of thousands or millions')
    expect(() => read(`${clean}Note: amounts ${unit}\n`)).toThrow('Line 4 speaks of thousands or millions')
  }
  for (const title of ['Exposures above EUR 1 million', 'BN Bank, EUR, March', 'Amounts in EUR']) {
    expect(read(`${title}\n${clean}`).rows).toEqual(rows)
  }
})

test('a company named Total is a row, and a header alone is no exposure', () => {
  expect(cents(`${header}A,Energy,España,5\nTotal,Energy,España,5\nTotal,,,10`)).toEqual([500, 500])
  expect(cents(header)).toEqual([])
  expect(cents('[]')).toEqual([])
})

test('the notes say what was left out', () => {
  expect(read(windows(`Q1\n${german}Total;;;1.235.467,50`)).notes).toEqual([
    'Read as Windows-1252 with semicolons.',
    'The header is in line 2. The lines above it are left out.',
    'Line 5 is a total. It matches the rows, and is left out.',
  ])
})

describe('names the place and the cause, but no value', () => {
  const line = (text: string) => `${header}Secret,Energy,España,4711\n${text}\n`
  const cases: [string, File][] = [
    ['The file is empty', ' \n'],
    ['is a workbook', [0x50, 0x4b, 3, 4, 0]],
    ['Line 1 does not name the columns', 'Secret,Energy,España,4711'],
    ['Line 2 lacks country', 'Title\ncounterparty;sector;amount\nSecret;Energy;4711'],
    ['Line 1 lacks amount', 'counterparty,sector,country,amount (kEUR)'],
    ['has the column amount twice', 'counterparty,sector,country,amount,Amount'],
    ['speaks of thousands', `Secret, in EUR thousands\n${clean}`],
    ['Line 3: sector is not in the rules. Use one of: Energy', line('Secret,Secret,España,4711')],
    ['Line 3: country is empty', line('Secret,Energy,,4711')],
    ['Line 3: counterparty is empty', line(',Energy,España,4711')],
    ['Line 3: the amount is empty', line('Secret,Energy,España,')],
    ['Line 3: sector is empty', line('Secret')],
    ['Line 3: the amount is negative', line('Secret,Energy,España,(4711)')],
    ['Line 3: the amount is not a number in EUR', line('Secret,Energy,España,$4711')],
    ['Line 3: the amount has an exponent', line('Secret,Energy,España,4.711E+11')],
    ['Line 3: the amounts up to here exceed', line(`Secret,Energy,España,4711${'0'.repeat(400)}`)],
    ['Line 3 has more fields', line('Secret,Energy,España,4711,50')],
    ['Line 2 has more fields', 'counterparty,sector,country,amount,note\nSecret,Energy,España,4711,50,'],
    ['Line 3: a quotation mark opens', line('"Secret,Energy,España,4711')],
    ['Line 3: text follows a closing', line('"Secret" AG,Energy,España,4711')],
    ['Line 3 looks like a total, but is not', line('Total,,,5711')],
    ['Line 3: a character cannot be read', [...new Uint8Array(ccf.strToBuf(line('').slice(0, -1))), 0xfc]],
    ['Line 2: the mark in the amount can separate', amounts('4,711')],
    ['Line 2 has a decimal point, but line 3 has a decimal comma', amounts('4711.5', '4711,5')],
    ['Line 2: the currency is not EUR', 'counterparty,sector,country,amount,currency\nSecret,Energy,España,4711,USD'],
    ['Line 3 is not valid JSON', '[\n{"counterparty": "Secret",\n"amount": Secret}\n]'],
    ['Record 2: the amount is empty', JSON.stringify([records[0], { ...records[0], amount: null }])],
    ['Record 1: the amount is negative', JSON.stringify([{ ...records[0], amount: -4711 }])],
    ['Record 1: amount must be a text or a number', JSON.stringify([{ ...records[0], amount: [4711] }])],
    ['Record 1 is not an object', '[["Secret"]]'],
  ]
  for (const [message, file] of cases) {
    test(message, () => {
      expect(() => read(file)).toThrow(message)
      expect(() => read(file)).not.toThrow(/Secret|4.?711/)
    })
  }
})

test('names ten faults at once', () => {
  expect(() => read(header + 'X,Mining,España,1\n'.repeat(50))).toThrow(/Line 2: .*Line 11: [^\n]*\nThe lines after/s)
})

test('limits', () => {
  const many = (count: number) => header + 'X,Energy,España,1\n'.repeat(count)
  expect(read(many(rowsMax)).rows).toHaveLength(rowsMax)
  expect(() => read(many(rowsMax + 1))).toThrow('5000 rows at most')
  expect(() => read(header + '\n'.repeat(20_000))).toThrow('more than 20000 lines')
  expect(() => readExposures(rules, new ArrayBuffer(bytesMax + 1))).toThrow('512 KiB at most')
})
