// Says whether an approval allows a change. Exit codes: 0 allowed, 1 failed, 2 wrong usage, 3 refused.
import { createReadStream, readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { Refusal, sizeMax, trust, use, verify } from './approval.mjs';
function readArguments() {
    const text = { type: 'string' };
    try {
        const options = { 'service-cert': text, system: text, change: text, used: text };
        const { values, positionals, tokens } = parseArgs({ options, allowPositionals: true, tokens: true });
        for (const token of tokens) {
            // A second value must not switch the check of the first one off.
            if (token.kind === 'option' && token.value !== values[token.name]) {
                throw new Error(`${token.rawName} has two values`);
            }
        }
        const { 'service-cert': cert, system, change, used } = values;
        // An empty variable in a script must not switch --used off.
        if (cert && system && change && used !== '' && positionals.length === 1) {
            return { cert, system, change, used, name: positionals[0] };
        }
    }
    catch (error) {
        console.error(error.message);
    }
    console.error('usage: node cli.mjs --service-cert FILE --system NAME --change LINE [--used DIR] APPROVAL');
    process.exit(2);
}
const { cert, system, change, used, name } = readArguments();
try {
    const service = trust(readFileSync(cert));
    const statement = verify(service, await buffer(createReadStream(name, { end: sizeMax })), system, change, new Date());
    if (used !== undefined)
        use(statement, used);
    console.log(`approved by ${statement.organisations.join(', ')} until ${statement.not_after}`);
    if (service.length > 1)
        console.log(`trusted key ${statement.trusted}`);
}
catch (error) {
    console.error(error.message);
    process.exitCode = error instanceof Refusal ? 3 : 1;
}
