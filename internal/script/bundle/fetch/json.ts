// JSONWatch notes whether JSON.parse fails for a request's body. Frameworks call JSON.parse themselves, and hide
// what it throws.
export class JSONWatch {
  error: SyntaxError | undefined
  readonly #parse = JSON.parse

  constructor(body: ArrayBuffer) {
    JSON.parse = (text, reviver) => {
      try {
        return this.#parse(text, reviver)
      } catch (error) {
        if (error instanceof SyntaxError && text === new TextDecoder().decode(body)) this.error = error
        throw error
      }
    }
  }

  stop(): void {
    JSON.parse = this.#parse
  }
}
