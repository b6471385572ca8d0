// Synod's client for TypeScript. The rest of the kit imports it from here.
export * from '../../../clients/typescript/src/page'
