import { ccf } from '@microsoft/ccf-app/global'
import { describe, expect, test } from 'synod:test'
import { header, rules } from '../testing/consortium'
import type { Mark } from './amounts'
import { bytesMax, readExposures, rowsMax } from './exposures'

type File = string | number[]
const read = (file: File, mark?: Mark, encoding?: string) =>
  readExposures(rules, typeof file === 'string' ? ccf.strToBuf(file) : Uint8Array.from(file).buffer, mark, encoding)
const readAs = (encoding: string, file: File) => read(file, undefined, encoding)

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
    'semicolons and decimal commas': german,
    tabs: german.replace(/;/g, '\t'),
    'sep=': `sep=|\r\n${german.replace(/;/g, '|')}`,
    'title and empty rows': `Exposures, by sector;;;\n"Q1\n;;;\n${german};;;\n\n`,
    'totals row': `${german}Summe;;;1.235.467,50\n`,
    'German subtotals': `${german};Energy Ergebnis;;1.235.467,50\n;Gesamtergebnis;;1.235.467,50\n`,
    'total without a label, and a remark': `${clean},,,1235467.5\nSource: core banking\n`,
    subtotals: clean
      .replace('50\n', '50\n,Energy Total,,1234567.50\n')
      .concat('Subtotal,,,900\nGrand total,,,1235467.50'),
    'code fence': `\`\`\`csv\n${clean}\`\`\``,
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

const row = 'Acme,Energy,España,1200.50'
const withColumn = (heading: string, ...lines: string[]) => `${header.trim()},${heading}\n${lines.join('\n')}\n`
const inJson = (beside: object) => JSON.stringify({ ...beside, rows: records })

test('a unit refuses the file, wherever it is', () => {
  const units =
    '(EUR millions)|€ million|EUR m|€bn|k€|TEUR|Tsd. Euro|in 1.000 EUR|EUR ’000|(€000)|in EUR 000s|EUR MM|(000)|' +
    'en miles de euros|in migliaia di euro|x 1.000|in cents|M EUR|in k'
  for (const unit of units.split('|')) {
    expect(() => read(`\nExposures ${unit}\n${clean}`)).toThrow('Line 2 speaks of thousands')
    expect(() => read(`${clean}Note: amounts ${unit}\n`)).toThrow('Line 4 speaks of thousands')
    expect(() => read(inJson({ meta: { title: `Exposures ${unit}` } }))).toThrow('speaks of thousands')
  }
  for (const unit of ['€000', "'000", 'EUR m']) {
    expect(() => read(`${header},,,${unit}\n${row}`)).toThrow('Line 2 speaks of thousands')
    expect(() => read(withColumn('Unit', `${row},${unit}`))).toThrow('Line 2 speaks of thousands')
  }
  expect(() => read(withColumn('Scale', `${row},1000`))).toThrow('Line 2 speaks of thousands')
  expect(() => read(withColumn('comment', `${row},in thousands`))).toThrow('Line 2 speaks of thousands')
  expect(() => read(withColumn('(in EUR thousands)', row))).toThrow('Line 1 speaks of thousands')
  for (const beside of [{ unit: 'EUR thousands' }, { multiplier: 1000 }, { amountsInThousands: true }]) {
    expect(() => read(inJson(beside))).toThrow('Line 1 speaks of thousands')
  }
})

test('another currency refuses the file, wherever it is', () => {
  const texts = 'all amounts in USD|(usd)|in US dollars|in $|GBP|Currency: CHF|in Swiss francs|in USD (EUR/USD 1.08)'
  for (const text of texts.split('|')) {
    expect(() => read(`Exposures ${text}\n${clean}`)).toThrow('Line 1: the currency is not EUR')
    expect(() => read(`${clean}Note: unaudited, ${text}\n`)).toThrow('Line 4: the currency is not EUR')
  }
  for (const heading of ['Currency Code', 'CCY', 'Währung', 'Unit', 'Denomination', ',x']) {
    expect(() => read(withColumn(heading, `${row},EUR`, `${row},USD`))).toThrow('Line 3: the currency is not EUR')
  }
  expect(() => read('counterparty,sector,country,Amount (USD)')).toThrow('Line 1: the currency is not EUR')
  for (const beside of [{ currency: 'USD' }, { meta: { currency: { code: 'XOF' } } }, { notes: ['in USD'] }]) {
    expect(() => read(inJson(beside))).toThrow('the currency is not EUR')
  }
  expect(() => read(JSON.stringify([{ ...records[0], ccy: 'usd' }]))).toThrow('Record 1: the currency is not EUR')
})

test('words that leave the amounts as they are refuse nothing', () => {
  const titles =
    'Exposures above EUR 1 million|Above 100 000 EUR|BN Bank, EUR, March|Amounts in EUR|in euros|M&T Bank|Dollar Bank|' +
    'USD loans, converted to EUR|Bank A, Frankfurt, Q1, 2027|Energy, España, Q1'
  for (const title of titles.split('|')) expect(read(`${title}\n${clean}`).rows).toEqual(rows)
  expect(read(inJson({ currency: 'EUR', unit: 1, inThousands: false, errors: [] })).rows).toEqual(rows)
  expect(cents(withColumn('CCY,Unit,Owner,Limit (USD)', `${row},Euro,Retail,Ron,5`))).toEqual([120050])
  expect(cents(`counterparty,sector,country,Amount (EUR),Original currency\n${row},USD`)).toEqual([120050])
  expect(cents(`${header},,,EUR\n${row}\nNote: in EUR, unaudited`)).toEqual([120050])
})

test('an amount that a comma has split is never stored', () => {
  for (const amount of ['1,200.50', '1200,50 €', '1.200,50', '1,200', '€1,234,567.00', '1200,5', '900,-']) {
    for (const end of ['', ',', ',late']) {
      expect(() => read(withColumn('comment', `X,Energy,España,${amount}${end}`))).toThrow('Line 2 has more fields')
      expect(() => read(withColumn('ref,x', row, `X,Energy,España,${amount}${end}`))).toThrow('Line 3 has more fields')
    }
  }
  expect(() => read('sector,country,amount,counterparty,x\nEnergy,España,1,A,\nEnergy,España,1,B, Inc,')).toThrow(
    'Line 3',
  )
  expect(cents(withColumn('days', 'X,Energy,España,500,120', 'Y,Energy,España,7,'))).toEqual([50000, 700])
  expect(cents(withColumn('comment', `${row},late,`, `${row},,`))).toEqual([120050, 120050])
})

test('quotes hold a field together, and its lines are counted', () => {
  const name = (field: string) => read(`sector,counterparty,country,amount\nEnergy,${field},España,1`).rows[0][0]
  expect(name(' "A, B" ')).toBe('A, B')
  expect(name('="0,07"')).toBe('0,07')
  expect(name('"A, ""B"", =""C"""')).toBe('A, "B", ="C"')
  expect(name('A "B"')).toBe('A "B"')
  expect(() => name(' "A')).toThrow('Line 2: a quotation mark opens')
  expect(() => read(withColumn('x', `${row},"two\nlines"`, '', `${row},"a"b`))).toThrow('Line 5: text follows')
  expect(() => read(`sep="\n${clean}`)).toThrow('Line 1 names a separator')
})

test('no row is dropped', () => {
  expect(() => read(`${row}\n${clean}`)).toThrow('Line 1 looks like a row, but is above the header')
  expect(() => read(`${clean}Source AG;Energy;España;5`)).toThrow('Line 4 has a whole row in one field')
  expect(() => read(`${clean}"Note Ltd,Energy,España,5"`)).toThrow('Line 4 has a whole row in one field')
  expect(() => read(withColumn('x', `${row},"open`, `${row},`, `${row},5"`))).toThrow('Line 2: a quotation mark opens')
  expect(() => read(`${clean}Total,,,1235467.50\nTotal SE,,,0.01`)).toThrow('Line 5 looks like a total')
  expect(() => read(`{"rows": [],\n"a\\"": {"rows": 1},\n"rows": []}`)).toThrow(
    'Line 3: an object has the same key twice',
  )
  expect(() => read(inJson({ more: { rows: records } }))).toThrow('more than one list')
  expect(read(JSON.stringify({ ...records[0], tags: [] })).rows).toEqual([rows[0]])
  expect(read(JSON.stringify({ errors: [], data: { rows: records } })).rows).toEqual(rows)
})

test('a name is read as it was written, or the file is refused', () => {
  const file = (name: string) => [
    ...units('counterparty,sector,country,amount\r\n'),
    ...units(`${name},Energy,Espana,1\r\n`),
  ]
  const names = [
    ['windows-1252', 'O\x92Brien M\xfcller \x8akoda', 'O’Brien Müller Škoda'],
    ['windows-1250', '\xa3\xf3d\x9f', 'Łódź'],
    ['macintosh', 'M\x9fller', 'Müller'],
  ]
  for (const [encoding, bytes, name] of names) {
    expect(() => read(file(bytes))).toThrow(/^Line 2: a character cannot be read as UTF-8.* name its encoding/)
    expect(readAs(encoding, file(bytes)).rows[0][0]).toBe(name)
  }
  expect(() => readAs('windows-1252', file('M\x81ller'))).toThrow('Line 2: a character cannot be read as windows-1252')
  expect(() => readAs('windows-1252', clean)).toThrow('Line 2: a character is UTF-8, not windows-1252')
  expect(() => readAs('windows-1252', `${header}Банк,Energy,Espana,1`)).toThrow('Line 2: a character is UTF-8')
  expect(() => readAs('windows-1252', file('M\xfcller S\xc3\xb6hne'))).toThrow('Line 2: a character is UTF-8')
  expect(() => readAs('ansi', clean)).toThrow('The encoding is not supported')
  expect(() => read(file('\xed\xa0\x80'))).toThrow('Line 2: a character cannot be read as UTF-8')
  expect(() => read([...utf16le(`\ufeff${header}`), 0x3d, 0xd8, 0x41, 0])).toThrow('Line 2: a character cannot be read')
  expect(() => read(utf16le(clean))).toThrow('Line 1: a character cannot be read as UTF-8')
  expect(readAs('utf-16le', utf16le(clean)).rows).toEqual(rows)
  expect(readAs('windows-1252', `\ufeff${clean}`).rows).toEqual(rows)
})

test('a company named Total is a row, and a header alone is no exposure', () => {
  expect(cents(`${header}A,Energy,España,5\nTotal,Energy,España,5\nTotal,,,10`)).toEqual([500, 500])
  expect(cents(header)).toEqual([])
  expect(cents('[]')).toEqual([])
})

test('the notes say what was left out', () => {
  expect(readAs('windows-1252', windows(`Q1\n${german}Total;;;1.235.467,50`)).notes).toEqual([
    'Read as windows-1252 with semicolons.',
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
    ['Line 1 lacks amount', 'counterparty,sector,country,value'],
    ['Line 1 speaks of thousands', 'counterparty,sector,country,amount (kEUR)'],
    ['Line 1 is not valid JSON', `// Secret\n${JSON.stringify(records)}`],
    ['is not valid JSON', `\`\`\`json\n${JSON.stringify(records, null, 2)}\n\`\`\``],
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

// Each large file has a test of its own, because a test has the time limit of one request.
const many = (count: number) => header + 'X,Energy,España,1\n'.repeat(count)

test('the largest number of rows is read', () => {
  expect(read(many(rowsMax)).rows).toHaveLength(rowsMax)
})

function widest(encode: (text: string) => number[]): number[] {
  const line = encode(`${'Müller '.repeat(13)},Energy,España,1\n`)
  return encode(header).concat(...Array(Math.floor(bytesMax / line.length) - 1).fill(line))
}

test('the largest file in a code page is read', () => {
  expect(readAs('windows-1252', widest(windows)).rows[0][2]).toBe(100)
})

test('the largest file in UTF-16 is read', () => {
  expect(readAs('utf-16be', widest(utf16be)).rows[0][2]).toBe(100)
})

test('one more row is refused', () => {
  expect(() => read(many(rowsMax + 1))).toThrow('5000 rows at most')
})

test('too many lines or bytes are refused', () => {
  expect(() => read(header + '\n'.repeat(20_000))).toThrow('more than 20000 lines')
  expect(() => readExposures(rules, new ArrayBuffer(bytesMax + 1))).toThrow('512 KiB at most')
})
