// A Part is an element of the result of formatToParts.
export interface Part {
  type: string
  value: string
}

export const textOf = (parts: Part[]): string => parts.map(part => part.value).join('')
