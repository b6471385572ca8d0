// Prints the inputs of each comparison, and their outcomes on Node.js. The arguments are a seed and a scale.
import * as comparisons from "./src/comparisons.mjs";
import { outcomes } from "./src/outcomes.mjs";

const [seed, scale] = process.argv.slice(2).map(Number);

function seeded(state) {
  // int includes both ends.
  function int(from, to) {
    state = (state * 48271) % 2147483647;
    return from + Math.floor((state / 2147483647) * (to - from + 1));
  }
  // The choices are an array, or the characters of a text.
  function pick(choices) {
    const all = [...choices];
    return all[int(0, all.length - 1)];
  }
  const chance = (share) => int(0, 999) < share * 1000;
  const list = (longest, make) => Array.from({ length: int(0, longest) }, make);
  const text = (longest, choices) => list(longest, () => pick(choices)).join("");
  // options returns an object that has about this share of the names, each with one of its choices.
  function options(share, choicesByName) {
    const taken = Object.entries(choicesByName).filter(() => chance(share));
    return Object.fromEntries(taken.map(([name, choices]) => [name, pick(choices)]));
  }
  return { int, pick, chance, list, text, options };
}

const all = [];
for (const [name, { count, floor = 1, input }] of Object.entries(comparisons)) {
  const random = seeded(seed);
  const json = JSON.stringify(Array.from({ length: count * scale }, () => input(random)));
  all.push({ name, floor, inputs: JSON.parse(json), outcomes: await outcomes(name, JSON.parse(json)) });
}
console.log(JSON.stringify(all));
