// The part of Papa Parse that csv.ts uses.
// @types/papaparse would also declare the globals of Node.js, which a node lacks.
declare module 'papaparse' {
  export function parse(
    text: string,
    config: { delimiter: string; newline: '\n' },
  ): { data: string[][]; errors: { code: string; row?: number }[]; meta: { delimiter: string } }
}
