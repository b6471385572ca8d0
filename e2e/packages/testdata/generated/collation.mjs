// The order of typographic quotes, of Han and of rare characters changes between versions of CLDR.
const hasOurCLDR = () => process.versions.cldr.startsWith("48.");
const options = (r) => r.options(0.4, { sensitivity: ["base", "accent", "case", "variant"], numeric: [true] });
const run = (a, b, locale, chosen) => [a.localeCompare(b, locale, chosen), new Intl.Collator(locale, chosen).compare(b, a)];

// A pair has a common start and end, so that accents and case often decide.
function pairOf(r, alphabet) {
  const [start, end] = [r.text(2, alphabet), r.text(2, alphabet)];
  const word = () => (start + r.text(2, alphabet) + end).normalize(r.pick(["NFC", "NFD"]));
  return [word(), word(), r.pick(["en", "de-CH", "fr", "nl", "pt-BR"]), options(r)];
}

const alphabets = [
  "oO'ʼʻ`´ -‐‑–.", " \u00a0\u00ad\u200b_,;:!?\"()[]@*/\\&#%+<=>|~$€£«·•", "sSßẞśšşș", "aAeEæÆäåąǣ", "oOøØöőœŒe", "lLłŁľ·", "iIıİíïjĳJ", "dDđĐðÐþħŋəɛɔ",
  "aăâạậặằẩẫẠ", "uưừựơớợỦ", "0019a.- ٣２", "еёЕиЙйіїгґҐўђәқ", "αάΑσςΣιϊΐᾳ", "աԱեւև", "აბგ", "אבכךםמָּ", "اأإآءئؤيىةهپَّ",
  "कखक़ाि्ंँ", "কোৌো", "கொோ்", "กขเแาำ่้", "ກຂເາຳ່", "ሀሁለ", "ကခိုး", "កខា្", "가각김이박", "かカがガっつーｶ", "山川田王李张a", "a🙂😀👍🏽❤️\u200d",
];

export const names = {
  count: 1000,
  input: (r) => pairOf(r, r.pick(alphabets) + (r.chance(0.2) ? r.pick(alphabets) : "")),
  run,
};

export const apostrophes = {
  count: 300,
  input: (r) => pairOf(r, hasOurCLDR() ? r.pick(["'’‘ʼ", "OoN'’", "\"“”„״׳'"]) : "OoN'ʼ"),
  run,
};

export const anyCharacter = {
  count: 500,
  floor: 0.6,
  input(r) {
    const block = hasOurCLDR() ? r.int(0, r.pick([0x600, 0x1400, 0x3100, 0x20000])) : r.int(0, 0x100);
    const near = () => String.fromCodePoint(block + r.int(0, 100));
    const c = near();
    return pairOf(r, [c, c.normalize("NFKD"), c.toUpperCase(), near(), near(), r.pick("a1\u0301")]);
  },
  run,
};

export const otherRules = {
  count: 200,
  floor: 0.15,
  input: (r) => [r.text(3, "aAäzñ-"), r.text(3, "aAäzo"), r.pick(["en", "id", "ms", "sw", "sv", "es", "da", "fr-CA", "de-u-co-phonebk", "en-US-POSIX"]),
    r.options(0.1, { caseFirst: ["upper"], ignorePunctuation: [true], usage: ["search"], sensitivity: ["none"] })],
  run,
};

const emoji = [..."🟢🟥⏰⌚🆕🅰🀄🃏⬆⤴🈵😀❤ b1'"];

export const namesWithEmoji = {
  count: 100,
  input: (r) => [r.text(2, emoji), r.text(2, emoji)],
  run: (a, b) => a.localeCompare(b),
};
