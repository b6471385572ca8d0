// `import "synod:timezones"` gives named time zones, such as Europe/Berlin, to Intl.DateTimeFormat and
// toLocaleString, and so to packages such as Luxon. It exports nothing.
declare module "synod:timezones" {}
