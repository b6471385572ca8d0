const locale = (r) =>
  r.chance(0.85) ? r.pick(["en-US", "en", "EN-us", [], ["en", "de"]]) : r.pick(["de", "en-GB", "en-IN", "en-US-u-nu-arab", "en_US", "", null, ["en", "!"], [1], ["xx", "fr"]]);
const number = (r) => r.pick([r.int(-2, 2), r.int(-1e7, 1e7) / 10 ** r.int(0, 9), r.int(1, 99) * 10 ** r.int(-30, 30), 1.0005, 999.9995]);
const digitOptions = { minimumFractionDigits: [0, 2, 5, -1], maximumFractionDigits: [0, 1, "2", 20], minimumIntegerDigits: [2, 5, 0] };
const numberOptions = (r) => ({
  ...r.options(0.25, { ...digitOptions, useGrouping: [true, false, "always"], unknown: [1] }),
  ...r.options(0.02, { style: ["percent", "currency"], currency: ["EUR", "euro"], notation: ["compact"], signDisplay: ["always"], maximumSignificantDigits: [2], roundingMode: ["floor"], localeMatcher: ["x"] }),
});

export const numbers = {
  count: 300,
  floor: 0.7,
  input: (r) => [number(r), locale(r), numberOptions(r)],
  run: (n, locales, options) =>
    [n, n / 0, BigInt(Math.trunc(n)), [n, null, [-n]], Float64Array.of(n, 1e4)].map((value) => value.toLocaleString(locales, Object.create(options))),
};

export const arrays = {
  count: 100,
  floor: 0.6,
  input: (r) => [number(r), locale(r), { ...numberOptions(r), ...r.options(0.1, { timeZone: ["Asia/Tokyo", "Mars/Base"] }) }],
  run: (n, locales, options) => [n, "a", new Date(0)].toLocaleString(locales, options),
};

// Versions of V8 differ in the order of these properties.
const sorted = (object) => Object.entries(object).sort();

export const numberFormat = {
  count: 300,
  floor: 0.7,
  input: (r) => [r.chance(0.5) ? number(r) : r.pick(["12345678901234567890.1235", " +1E3 ", "-.5", "0x1f", "", "a", "-0", null, true, [7]]), locale(r), numberOptions(r)],
  run(value, locales, options) {
    const format = new Intl.NumberFormat(locales, options);
    return [[value].map(format.format), format.formatToParts(value), sorted(format.resolvedOptions()), `${format}`];
  },
};

export const plurals = {
  count: 100,
  floor: 0.7,
  input: (r) => [r.pick([1, -1, 0, 2, 1.0004, 1.4, 0.96, "1", "x"]), locale(r), r.options(0.1, { ...digitOptions, type: ["ordinal"] })],
  run(n, locales, options) {
    const rules = new Intl.PluralRules(locales, options);
    return [rules.select(n), rules.resolvedOptions().locale, rules.resolvedOptions().pluralCategories];
  },
};

const digits = ["numeric", "2-digit"];
const words = ["long", "short", "narrow"];
const lengths = ["full", "long", "medium", "short"];

// hour12: false and the name of the offset 0 are left out, because they differ between versions of Node.js.
function dateOptions(r) {
  const rare = r.options(0.02, { calendar: ["gregory", "buddhist", "iso8601"], dayPeriod: words, numberingSystem: ["thai"], dateStyle: lengths });
  const common = r.options(0.2, { timeZone: ["UTC", "utc", "Etc/UTC"], hourCycle: ["h11", "h12", "h23", "h24"] });
  if (r.chance(0.2)) return { ...r.options(0.6, { dateStyle: lengths, timeStyle: lengths }), ...common, ...rare };
  return {
    ...r.options(r.pick([0, 0.6, 1]), { year: digits, month: [...digits, ...words], day: digits }),
    ...r.options(r.pick([0, 0.8, 1]), { hour: digits, minute: digits, second: digits }),
    ...r.options(0.12, { weekday: words, timeZoneName: ["short", "long"], fractionalSecondDigits: [1, 3], hour12: [true] }),
    ...r.options(recentCLDR() ? 0.1 : 0, { era: words }),
    ...common,
    ...rare,
  };
}
const recentCLDR = () => Number(process.versions.cldr) >= 48;
// If the options name no hour, Node.js 26 reads h11 as h12, and h24 as h23. A node follows ECMA-402 there.
const withComparableCycle = (options) =>
  options.hour || options.timeStyle || !["h11", "h24"].includes(options.hourCycle) ? options : { ...options, hourCycle: "h23" };
const time = (r) => r.pick([r.int(-4e12, 4e12), r.int(0, 4e4) * 432e5, r.int(-8.7e15, 8.7e15)]);

export const dates = {
  count: 500,
  floor: 0.55,
  // With two invalid arguments, versions of V8 differ in which they report.
  input: (r) => [time(r), r.pick(["", "Date", "Time"]), ...(r.chance(0.8) ? ["en-US", withComparableCycle(dateOptions(r))] : [locale(r)])],
  run: (at, part, locales, options) => new Date(at)[`toLocale${part}String`](locales, options),
};

export const dateTimeFormat = {
  count: 500,
  floor: 0.55,
  input: (r) => [r.chance(0.9) ? time(r) : r.pick(["2020-01-01", "5", null]), locale(r), dateOptions(r)],
  run(at, locales, options) {
    const format = Intl.DateTimeFormat(locales, options);
    const parts = format.formatToParts(at).map(({ type, value }) => `${type}=${value.replace("\u202f", " ")}`);
    return [format.format(at), parts, format.resolvedOptions()];
  },
};

// This bundle has no offsets of zones, but it knows their names.
export const zoneNames = {
  count: 200,
  input(r) {
    const name = r.pick(["Europe/Berlin", "America/Argentina/Salta", "America/Port-au-Prince", "Etc/GMT+5", "Asia/Calcutta", "UTC"]);
    return [r.pick([name, name.toUpperCase(), name.slice(1), `${name} `, `${name}x`, "", ",", null, "constructor"])];
  },
  run: (timeZone) => new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone,
};

export const services = {
  count: 150,
  floor: 0.4,
  input: (r) => [r.pick(["Collator", "DateTimeFormat", "ListFormat", "RelativeTimeFormat", "Segmenter"]), locale(r), r.chance(0.3)],
  run: (name, locales, ask) => (ask ? Intl[name].supportedLocalesOf(locales) : new Intl[name](locales).resolvedOptions()),
};

export const cases = {
  count: 300,
  floor: 0.45,
  input: (r) => [r.text(6, "aIiİıßẞΣσςάΐǅŉﬁև ӏ.'\u0307\u0345𐐀ა"), r.pick(["en", "de-DE", "nl", [], "tr", "AZ", "lt", "el", "fr", "e_n"])],
  run: (text, locales) => [text.toLocaleLowerCase(locales), text.toLocaleUpperCase(locales)],
};
