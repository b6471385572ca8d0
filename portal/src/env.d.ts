declare module '*/wasm_exec.js'
declare module '*.css'
declare module '*.txt?raw' {
  const text: string
  export default text
}
