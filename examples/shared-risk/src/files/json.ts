// JSON: a list of objects, an object with one such list, or one object on each line.
import { invalidFile } from './text'

export const isJson = (text: string) => /^\s*(\{|\[\s*([[{\]]|$))/.test(text)

export function readJson(text: string): Record<string, unknown>[] {
  const list = listIn(parse(text))
  const wrong = list.findIndex(item => typeof item !== 'object' || item === null || Array.isArray(item))
  if (wrong >= 0) throw invalidFile(`Record ${wrong + 1} is not an object. Write each row as {"counterparty": …}.`)
  return list as Record<string, unknown>[]
}

function parse(text: string): unknown {
  const lines = text.split('\n')
  const oneOnEachLine = /^\s*\{.*\}[ \t]*\n\s*\{/.test(text)
  if (!oneOnEachLine) return parseAt(text, 1)
  return lines.flatMap((line, i) => (line.trim() === '' ? [] : [parseAt(line, i + 1)]))
}

function parseAt(text: string, firstLine: number): unknown {
  try {
    return JSON.parse(text)
  } catch (e) {
    // The engine's message can quote the file, so only its line is used.
    const line = /<input>:(\d+)/.exec((e as Error).stack ?? '')?.[1]
    const place = line ? `Line ${firstLine + Number(line) - 1}` : 'The file'
    throw invalidFile(`${place} is not valid JSON. Look for a comment, or for a comma or quote too many or too few.`)
  }
}

function listIn(value: unknown): unknown[] {
  if (Array.isArray(value)) return value
  const lists = Object.values(value as object).filter(Array.isArray)
  if (lists.length > 1) throw invalidFile('The file has more than one list. Keep only the list of the rows.')
  return lists[0] ?? [value] // PowerShell writes a list of one object without brackets
}
