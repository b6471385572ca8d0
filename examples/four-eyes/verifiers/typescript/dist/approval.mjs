// Verifies an approval of the four-eyes application, without a network. It needs only Node.js.
import { createHash, verify as verifySignature, X509Certificate } from 'node:crypto';
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { join } from 'node:path';
export const sizeMax = 1 << 20;
/** The approval does not allow the change. */
export class Refusal extends Error {
    reason;
    constructor(reason, message) {
        super(`refused (${reason}): ${message}`);
        this.reason = reason;
    }
}
/** Reads a PEM file with the service's certificate, or with several: each recovery makes a new one. */
export function trust(file) {
    const blocks = text(file).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    const service = attempt(() => blocks.map(pem => new X509Certificate(pem)));
    if (!service?.length)
        throw new Error("the service's certificate is damaged, or not in PEM format");
    return service;
}
/** Checks that the approval in file allows this change to this system at this time, or throws a Refusal. */
export function verify(service, file, system, change, now) {
    const statement = open(service, file);
    for (const [name, wanted] of [['system', system], ['change', change]]) {
        if (statement[name] === wanted)
            continue;
        const [approved, asked] = [statement[name], wanted].map(value => JSON.stringify(value));
        throw new Refusal(name, `the approval is for the ${name} ${approved}, not ${asked}`);
    }
    if (!(now >= new Date(statement.not_before))) {
        throw new Refusal('early', `the window starts at ${statement.not_before}`);
    }
    if (now >= new Date(statement.not_after)) {
        throw new Refusal('expired', `the window ended at ${statement.not_after}. Ask for a new approval`);
    }
    return statement;
}
/** Records the approval in a directory that exists, and refuses one that is already there. */
export function use(statement, directory) {
    try {
        const record = openSync(join(directory, statement.id), 'wx');
        fsyncSync(record);
        closeSync(record);
    }
    catch (error) {
        if (error.code !== 'EEXIST')
            throw error;
        throw new Refusal('used', `the approval ${statement.id} was used before. Ask for a new one`);
    }
}
function open(service, file) {
    if (file.length > sizeMax)
        throw new Refusal('malformed', `the file has more than ${sizeMax} bytes`);
    const { statement, receipt } = attempt(() => JSON.parse(text(file))) ?? {};
    if (typeof statement !== 'string' || typeof receipt !== 'object' || receipt === null || Array.isArray(receipt)) {
        throw new Refusal('malformed', 'the file is not JSON with a statement and a receipt');
    }
    const signer = attempt(() => signerOf(service, statement, receipt)) ?? 'the receipt is damaged';
    if (typeof signer === 'string')
        throw new Refusal('untrusted', signer);
    const s = attempt(() => JSON.parse(statement));
    const isTime = (time) => !Number.isNaN(Date.parse(time));
    if (s?.type !== 'four-eyes/approval/1' ||
        !/^[0-9a-f]{32}$/.test(s.id) ||
        ![s.not_before, s.not_after].every(isTime)) {
        throw new Refusal('malformed', 'the statement is not of the type four-eyes/approval/1');
    }
    return { ...s, trusted: sha256(signer.publicKey.export({ type: 'spki', format: 'der' })).toString('hex') };
}
/** The certificate with which the receipt proves the statement, or why it does not. Throws for a wrong form. */
function signerOf(service, statement, receipt) {
    const { cert, leaf_components: leaf, node_id, proof, signature, ...optional } = receipt;
    const { service_endorsements: endorsements = [], is_signature_transaction = false, ...unknown } = optional;
    need(Object.keys(unknown).length === 0 && Object.keys(leaf).length === 3 && is_signature_transaction === false);
    need(Array.isArray(proof) && Array.isArray(endorsements) && endorsements.length <= 1000);
    const claims = digest(leaf.claims_digest);
    if (!claims.equals(sha256(statement)))
        return 'the receipt is for another statement';
    // The node signs the Merkle root as a digest. Node.js always hashes first, so it gets the root's input.
    let input = Buffer.concat([digest(leaf.write_set_digest), sha256(leaf.commit_evidence), claims]);
    for (const step of proof) {
        need(Object.keys(step).length === 1);
        input = Buffer.concat('left' in step ? [digest(step.left), sha256(input)] : [sha256(input), digest(step.right)]);
    }
    const chain = [cert, ...endorsements].map(certificate);
    const key = chain[0].publicKey;
    const signed = Buffer.from(signature, 'base64');
    need(signed.toString('base64') === signature && key.asymmetricKeyType === 'ec');
    need(digest(node_id).equals(sha256(key.export({ type: 'spki', format: 'der' }))));
    if (!verifySignature('sha256', input, key, signed))
        return 'the signature does not match the receipt';
    // Only a service is a CA, so a node cannot endorse. Dates do not matter: receipts outlive certificates.
    const endorses = (by, link) => by.ca && link.verify(by.publicKey);
    const signer = service.find(by => endorses(by, chain[chain.length - 1]));
    const endorsed = chain.slice(1).every((by, i) => endorses(by, chain[i]));
    const advice = 'After a recovery, get the new certificate from the members and download the approval again';
    if (!signer || !endorsed)
        return `the receipt is not signed on behalf of the trusted service. ${advice}`;
    if (chain.every(link => inEpoch(link, leaf.commit_evidence)))
        return signer;
    return "the receipt is signed with an earlier key of the service, for a transaction outside that key's epoch";
}
/** The endorsement of an earlier key names the first and the last transaction that this key may sign. */
function inEpoch(cert, commitEvidence) {
    const seqno = Number(/^ce:\d+\.(\d+):/.exec(commitEvidence)?.[1]);
    const epochs = [...(cert.subjectAltName ?? '').matchAll(/URI:synod:epoch:(\d+)-(\d+)/g)];
    return epochs.every(([, first, last]) => Number(first) <= seqno && seqno <= Number(last));
}
const sha256 = (data) => createHash('sha256').update(data).digest();
function certificate(pem) {
    const cert = new X509Certificate(pem);
    need(cert.toString() === pem);
    return cert;
}
function digest(hex) {
    need(typeof hex === 'string' && /^[0-9a-f]{64}$/.test(hex));
    return Buffer.from(hex, 'hex');
}
function need(condition) {
    if (!condition)
        throw new Error('wrong form');
}
function attempt(task) {
    try {
        return task();
    }
    catch {
        return undefined;
    }
}
/** Decodes a text file as editors and PowerShell save it. */
const text = (file) => new TextDecoder(file[0] === 0xff && file[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(file);
