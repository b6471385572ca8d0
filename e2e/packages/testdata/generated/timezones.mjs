import "synod:timezones";
import { TZDate } from "@date-fns/tz";
import dayjs from "dayjs";
import timezone from "dayjs/plugin/timezone.js";
import utc from "dayjs/plugin/utc.js";
import { DateTime } from "luxon";

dayjs.extend(utc);
dayjs.extend(timezone);

// Releases of tzdata agree on these zones up to 2024. The tests of all zones compare with the pinned data.
const zones = ["Europe/Berlin", "Europe/London", "America/New_York", "US/Pacific", "America/Sao_Paulo", "America/St_Johns", "America/Adak", "America/Havana",
  "Asia/Kolkata", "Asia/Kathmandu", "Asia/Shanghai", "Australia/Lord_Howe", "Pacific/Apia", "Pacific/Chatham", "Africa/Cairo", "Etc/GMT+5"];
const time = (r, from) => r.int(Date.UTC(from, 0), Date.UTC(2024, 0));

export const formats = {
  count: 200,
  input: (r) => [time(r, r.pick([1800, 1970])), { timeZone: r.pick(zones), timeZoneName: r.pick(["short", "shortOffset", "longOffset"]) }],
  // Versions of ICU differ in how they write the offset 0.
  run: (at, options) => new Date(at).toLocaleString("en-US", options).replace(/\+0(0:00)?$/, ""),
};

export const libraries = {
  count: 50,
  input: (r) => [time(r, 1970), r.pick(zones)],
  run(at, zone) {
    const local = new Date(at).toISOString().slice(0, 19);
    return [DateTime.fromISO(local, { zone }).plus({ months: 5 }).startOf("day").toISO(), dayjs.tz(local, zone).format(), dayjs(at).tz(zone).format(), new TZDate(at, zone).toISOString()];
  },
};

// Only Node.js loads the package, whose version is that in tools/web-api.
const source = "moment-timezone";
const pinned = globalThis.ccf ? undefined : (await import(source)).default.tz;
const fourHundredYears = 146097 * 864e5;
let next = 0;

function offsetOf(format, at) {
  const [sign, hours, minutes, seconds = 0] = format.format(at).split("GMT")[1].match(/[+-]|\d+/g);
  return Number(sign + (hours * 3600 + minutes * 60 + Number(seconds)));
}

// The package's list ends in 2499, but the calendar repeats.
function pinnedOffset(name, at) {
  const cycles = Math.max(0, Math.ceil((at - Date.UTC(2499, 0)) / fourHundredYears));
  return 0 - Math.round(pinned.zone(name).utcOffset(at - cycles * fourHundredYears) * 60);
}

export const everyZoneAtItsChanges = {
  count: pinned?.names().length,
  input(r) {
    const names = pinned.names();
    const name = names[next++ % names.length];
    const changes = [0, ...pinned.zone(name).untils.slice(0, -1)];
    const early = changes.filter((at) => at < Date.UTC(2030, 0));
    const chosen = [r.pick(early), r.pick(early), r.pick(changes), r.pick(changes) + r.int(1, 600) * fourHundredYears];
    return [name, [-8.64e15, 8.64e15, ...chosen.flatMap((at) => [at - 1, at])]];
  },
  run(timeZone, times) {
    if (pinned) return times.map((at) => pinnedOffset(timeZone, at));
    const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
    return times.map((at) => offsetOf(format, at));
  },
};

export const weeks = {
  count: 60,
  floor: 0.6,
  input: (r) => [time(r, 1970), r.pick(["en-US", "en", "en-GB", "en-IE", "de", "fr-CH", "es", "sv", "ar-EG"])],
  run: (at, locale) => DateTime.fromMillis(at, { locale }).startOf("week", { useLocaleWeeks: true }).toMillis(),
};
