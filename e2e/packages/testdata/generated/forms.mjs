const name = (r) => r.text(4, [..."ab ;=\\'ä山😀\"\r\n", "%22", "%41", "; filename="]);
const content = (r) => r.text(5, [..."a-ä\0\r\n", "\r\n", "\r\n\r\n", "--"]);

async function entriesOf(form) {
  const entries = [];
  for (const [key, value] of form) {
    entries.push([key, typeof value === "string" ? value : [value.name, value.type, ...new Uint8Array(await value.arrayBuffer())]]);
  }
  return entries;
}

const parse = async (body, type) => entriesOf(await new Response(body, { headers: { "content-type": type } }).formData());

export const urlEncoded = {
  count: 200,
  input: (r) => [r.text(8, [..."ab==&&+; \n", "%20", "%2", "%C3%A4", "%E4", "%00", "%2B"]), r.pick(["application", "Application"]) + "/x-www-form-urlencoded" + r.pick(["", "", "; charset=latin1", "-not"])],
  run: parse,
};

function part(r) {
  const quoted = () => `"${name(r).replace(/["\r\n]/g, encodeURIComponent)}"`;
  const file = r.chance(0.5) ? `; filename=${quoted()}` : "";
  const disposition = r.chance(0.97) ? `${r.pick(["Content-Disposition", "content-disposition"])}: form-data; name=${quoted()}${file}\r\n` : "";
  const type = r.pick(["", "Content-Type: Image/PNG\r\n", "Content-Type: text/csv; charset=ISO-8859-1\r\n", "X-Other: 1\r\n"]);
  const rest = r.chance(0.1) ? "Content-Transfer-Encoding: base64\r\n\r\nw6Rh" : `\r\n${content(r)}`;
  return `--XyZ\r\n${disposition}${type}${rest}\r\n`;
}

export const multipart = {
  count: 150,
  input(r) {
    const body = r.list(3, () => part(r)).join("") + (r.chance(0.9) ? r.pick(["--XyZ--", "--XyZ--\r\n"]) : "");
    return [body, `multipart/form-data${r.pick(["; boundary=XyZ", ';BOUNDARY="XyZ"', "; a=b; boundary=XyZ ; charset=utf-8", "; boundary=XyZ", "; xboundary=XyZ"])}`];
  },
  run: parse,
};

export const roundTrip = {
  count: 60,
  input: (r) => r.list(4, () => [r.pick(["append", "append", "set"]), r.pick(["a", "\ud800", name(r)]), content(r), r.chance(0.5) && [`f${name(r)}`, r.pick(["", "a/B; c=d"])]]),
  async run(...steps) {
    const form = new FormData();
    for (const [method, key, value, file] of steps) {
      if (file) form[method](key, new Blob([value], { type: file[1] }), file[0]);
      else form[method](key, value);
    }
    const result = [await entriesOf(form), await entriesOf(await new Response(form).formData()), form.has("\ufffd")];
    for (const key of form.keys()) form.delete(key);
    return [result, [...form.keys()]];
  },
};

export const files = {
  count: 60,
  input: (r) => [r.chance(0.9) ? r.list(3, () => r.pick([content(r), 1, null, [1, 2], "\ud800"])) : r.pick(["text", 5, {}]), name(r),
    { lastModified: r.pick([5, "7", null, "x"]), ...r.options(0.5, { type: ["A/b", "ä", null] }) }, r.list(2, () => r.int(-6, 6))],
  async run(parts, filename, options, ends) {
    const file = new File(parts, filename, options);
    const form = new FormData();
    form.append("f", file, "other");
    const slice = structuredClone(new Blob([file]).slice(...ends));
    return [file.name, file.type, file.size, file.lastModified, form.get("f").lastModified, JSON.stringify(file), await slice.text(), `${file}`];
  },
};
