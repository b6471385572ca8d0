import type { NewNetwork } from '../../intents'

// wantsOwnConstitution reports whether the user wants their own constitution. Drafts of earlier releases
// have only its text.
export const wantsOwnConstitution = (n: NewNetwork) => n.ownConstitution ?? n.constitution !== ''

// constitutionMissing returns what is missing, or ''. Without a text the network would get the default
// constitution, although the user chose another one.
export const constitutionMissing = (n: NewNetwork) =>
  wantsOwnConstitution(n) && !n.constitution.trim()
    ? 'Choose a file or enter the text of your own constitution, or choose Managed'
    : ''
