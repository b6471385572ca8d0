// zones.go replaces these files with compact forms.

declare module 'cldr-bcp47/bcp47/timezone.json' {
  // Each zone is a comma and then its names, the canonical one first. Each name has a space on both sides.
  const names: string
  export default names
}

declare module 'moment-timezone/data/packed/latest.json' {
  // The JSON of a History, by the name of its zone.
  export const histories: Record<string, string>
  // For each other name, the zone with the same history.
  export const links: Record<string, string | undefined>
}
