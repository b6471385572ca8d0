// Package crypto has stateless code for formats and keys: Merkle trees, COSE, certificates,
// JSON Web Keys, encrypted keys, and evidence of the code that a node runs.
//
// Of this module, its packages import only each other, base and package synod.
//
// Begin with merkle, then cose and identity. Package attest verifies evidence.
package crypto
