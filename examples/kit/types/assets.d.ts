// Imports that synod app build turns into text.

declare module '*.html' {
  const text: string
  export default text
}

declare module '*.css' {
  const text: string
  export default text
}

declare module '*.svg' {
  const text: string
  export default text
}

/** The file and its imports, bundled for browsers. */
declare module '*?browser' {
  const text: string
  export default text
}
