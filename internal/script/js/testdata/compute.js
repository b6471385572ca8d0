// Workloads of BenchmarkCompute. Each function runs unchanged in Synod and in qjs, and returns a number
// that depends on all its work.

export function arithmetic() {
  let sum = 0;
  for (let i = 1; i < 400000; i++) sum = (sum * 31 + (i % 7) + i / 4) % 1000003;
  return Math.floor(sum);
}

// The compression function of SHA-256, as packages from npm write it. Its constants are arbitrary.
export function sha256() {
  const rotr = (x, n) => (x >>> n) | (x << (32 - n));
  const k = Int32Array.from({ length: 64 }, (_, i) => Math.imul(i + 1, 0x9e3779b1));
  const state = k.slice(0, 8);
  const w = new Int32Array(64);
  for (let block = 0; block < 400; block++) {
    for (let i = 0; i < 16; i++) w[i] = block + i;
    for (let i = 16; i < 64; i++) {
      const x = w[i - 15], y = w[i - 2];
      w[i] = w[i - 16] + (rotr(x, 7) ^ rotr(x, 18) ^ (x >>> 3)) + w[i - 7] + (rotr(y, 17) ^ rotr(y, 19) ^ (y >>> 10));
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let i = 0; i < 64; i++) {
      const t1 = (h + (rotr(e, 6) ^ rotr(e, 11) ^ rotr(e, 25)) + ((e & f) ^ (~e & g)) + k[i] + w[i]) | 0;
      const t2 = ((rotr(a, 2) ^ rotr(a, 13) ^ rotr(a, 22)) + ((a & b) ^ (a & c) ^ (b & c))) | 0;
      h = g; g = f; f = e; e = (d + t1) | 0; d = c; c = b; b = a; a = (t1 + t2) | 0;
    }
    [a, b, c, d, e, f, g, h].forEach((x, i) => { state[i] += x; });
  }
  return state[0];
}

export function objects() {
  const accounts = new Map();
  for (let i = 0; i < 30000; i++) {
    const id = `account-${i % 500}`;
    const old = accounts.get(id) ?? { id, total: 0, tags: [] };
    accounts.set(id, { ...old, total: old.total + i, tags: [i, old.tags.length] });
  }
  return [...accounts.values()].reduce((sum, account) => sum + account.total, 0);
}

export function strings() {
  let sum = 0;
  for (let i = 0; i < 8000; i++) {
    const line = `${i},alice,payment of invoice ${i * 7},EUR`.split(',').map((field) => field.toUpperCase().padEnd(8)).join(';');
    sum += line.indexOf('INVOICE') + line.slice(2, 20).trim().length + line.charCodeAt(i % 20);
  }
  return sum;
}

export function json() {
  const rows = Array.from({ length: 100 }, (_, id) => ({ id, owner: `user ${id}`, amount: id * 1.25, open: id % 2 === 0, tags: ['a', 'b'] }));
  let sum = 0;
  for (let i = 0; i < 80; i++) sum += JSON.parse(JSON.stringify(rows))[i].amount;
  return sum;
}

export function regexps() {
  const address = /^([a-z0-9._]+)@([a-z0-9-]+)\.([a-z]{2,})$/;
  let sum = 0;
  for (let i = 0; i < 8000; i++) {
    sum += address.exec(`first.last${i}@example-${i}.org`)[2].length;
    sum += `paid on 2026-11-${10 + (i % 20)} at noon`.replace(/(\d{4})-(\d\d)-(\d\d)/g, '$3.$2.$1').length;
  }
  return sum;
}

export function sort() {
  const rows = Array.from({ length: 20000 }, (_, i) => ({ key: (i * 7919) % 20011 }));
  return rows.sort((a, b) => a.key - b.key)[10000].key;
}

export function calls() {
  const fibonacci = (n) => (n < 2 ? n : fibonacci(n - 1) + fibonacci(n - 2));
  return fibonacci(27);
}
