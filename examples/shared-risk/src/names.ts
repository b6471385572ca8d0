/** The form in which columns and their values are compared: without case, accents and extra spaces. */
export function fold(text: string): string {
  return text
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[\p{M}\p{Cf}]/gu, '')
    .replace(/[\s_]+/g, ' ')
    .trim()
}

/** The form in which names and purposes are stored: one line in NFC, without marks that hide or reorder text. */
export function tidy(text: string): string {
  if (/^[!-~]+(?: [!-~]+)*$/.test(text)) return text // the usual case, and much faster
  return text
    .replace(/[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g, '')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .replace(/\p{Cs}/gu, '\ufffd')
    .normalize('NFC')
    .trim()
}

/** A list for a message. */
export function listed(names: string[]): string {
  return names.length <= 12 ? names.join(', ') : `${names.slice(0, 12).join(', ')} and ${names.length - 12} more`
}
