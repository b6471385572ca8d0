import { table } from "synod:db";

const prices = table<{ id: number }>("prices", { key: ["id"] });

export function add(): { body: string } {
  prices.insert({ id: prices.size });
  return { body: `${prices.size} price` };
}
