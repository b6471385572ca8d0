const two = (r, most) => String(r.int(0, most)).padStart(2, "0");
const year = (r) => r.pick([r.int(1890, 2110), r.int(1890, 2110), two(r, 99), `00${two(r, 99)}`, r.int(100, 300000)]);
const month = (r) => r.pick(["Jan", "feb", "March", "Apr.", "MAY", "Juni", "Sept", "December", "Okt", "März"]);
const zone = (r) =>
  r.pick(["", "", "Z", "z", " UTC", " GMT", " EST", " pdt", " MEZ", " BST", " Europe/Berlin", " +01", "+0530", "-03:30", "+24:00", " +1", " GMT-0800 (PST)", " UTC+2"]);
const time = (r) => `${two(r, 25)}:${two(r, 61)}${r.pick(["", `:${two(r, 61)}`, `:${two(r, 59)}${r.pick("..;:")}${r.text(9, "0159")}`])}`;
const read = (text) => [Date.parse(text), new Date(text).getTime()];

export const nearlyISO = {
  count: 500,
  input(r) {
    const start = r.chance(0.1) ? r.pick(["+275760", "-271821", "-000001", "-000000", "+002020"]) : year(r);
    const date = [start, two(r, 13), two(r, 32)].slice(0, r.pick([1, 2, 3, 3, 3, 3])).join("-");
    return [date + (r.chance(0.8) ? r.pick("TTTt _") + (r.chance(0.9) ? time(r) : "24:00:00") : "") + zone(r)];
  },
  run: read,
};

export const written = {
  count: 500,
  input(r) {
    const [y, m, d] = [year(r), r.chance(0.5) ? month(r) : r.int(0, 13), r.int(0, 32)];
    const date = r.pick([[m, d, y], [d, m, y], [y, m, d], [m, y], [m, d]]).join(r.pick(["/", " ", "-", ".", ", "]));
    const clock = r.chance(0.6) ? r.pick([" ", ", ", " at "]) + time(r) + r.pick(["", "", " AM", "pm", "\u202fPM"]) : "";
    return [r.pick(["", "", "Tue, ", " ", "due "]) + date + clock + zone(r)];
  },
  run: read,
};

export const garbled = {
  count: 500,
  input: (r) => [r.text(9, [..."    ::--+./,()TZ\0é", "1", "5 ", "07", " 12", "31", "2020", " 10:20", "jan", "pm", "gmt", "x"])],
  run: read,
};

export const texts = {
  count: 200,
  input: (r) => [r.pick([r.int(-4e12, 4e12), r.int(-7e13, -6e13), r.int(-8.7e15, 8.7e15), 8.64e15, -8.64e15])],
  run(time) {
    const d = new Date(time);
    const all = [`${d}`, d.toDateString(), d.toTimeString(), d.toUTCString(), d.toJSON()];
    return [all, all.map(Date.parse), d.getTimezoneOffset(), d.getHours(), d.getDay()];
  },
};

class Deadline extends Date {}

export const constructors = {
  count: 300,
  input: (r) => [r.pick([2020, 99, 0, -1.5, null, true, "1/2/03", ["1/2/03"], {}, 1e16]), ...r.list(r.pick([0, 7]), () => r.pick([0, 1, 13, -40, 1.9, "2", 1e6]))],
  run(...values) {
    const d = new Deadline(...values);
    const copy = new Date(d);
    return [d, copy, Date.UTC(...values), new Date(Object(values[0])), d instanceof Deadline, copy.constructor === Date, Date.name, typeof Date()];
  },
};
