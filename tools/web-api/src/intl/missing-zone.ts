// Intl.DateTimeFormat calls the listener before it throws for a zone whose offsets the bundle lacks.
export const missingZone: { listener?: (error: Error) => void } = {}
