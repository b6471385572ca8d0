package ccfcalls

import "strings"

// Place is the type of a script. It determines which functions the ccf object has.
type Place int

// The places.
const (
	Endpoint   Place = iota // a handler of an application
	Governance              // a constitution: validate, resolve and apply
)

// What the object has; a test of internal/script/js compares it with the engine's. A name
// without functions below it is a function, or an object whose members are any.
const (
	everywhere = `
	bufToJsonCompatible bufToStr crypto crypto.digest crypto.eddsaJwkToPem crypto.eddsaPemToJwk
	crypto.generateAesKey crypto.generateEcdsaKeyPair crypto.generateEddsaKeyPair crypto.generateRsaKeyPair
	crypto.isValidX509CertBundle crypto.isValidX509CertChain crypto.isValidX509RootCACert crypto.jwkToPem
	crypto.pemToJwk crypto.pubEddsaJwkToPem crypto.pubEddsaPemToJwk crypto.pubJwkToPem crypto.pubPemToJwk
	crypto.pubRsaJwkToPem crypto.pubRsaPemToJwk crypto.rsaJwkToPem crypto.rsaPemToJwk crypto.sign crypto.unwrapKey
	crypto.verifySignature crypto.wrapKey digest enableMetricsLogging enableUntrustedDateTime generateAesKey
	generateEcdsaKeyPair generateRsaKeyPair gov gov.validateConstitution isValidX509CertBundle isValidX509CertChain
	jsonCompatibleToBuf kv pemToId strToBuf tcbHexToPolicy wrapKey`
	endpoints = `
	attestation attestation.verify keyAgreement keyAgreement.ecdh rpc.getRawQuery rpc.holdUntilCommitted
	consensus consensus.getLastCommittedTxId consensus.getStatusForTxId consensus.getViewForSeqno historical
	historical.dropCachedStates historical.getStateRange rpc rpc.setApplyWrites rpc.setClaimsDigest rpc.setFinalHeader
	rows1 rows1.decode rows1.encode rows1.json rows1.page rows1.reads rows1.store rows1.trial rows1.visit rows1.write
	savepoint savepoint.begin savepoint.end savepoint.hasPendingJobs
	symmetric symmetric.decrypt symmetric.digest symmetric.encrypt symmetric.hkdf symmetric.hmac symmetric.pbkdf2
	symmetric.verifyHmac`
	governance = `
	network network.generateEndorsedCertificate network.generateNetworkCertificate network.getLatestLedgerSecretSeqno
	node node.setSealedResume node.shuffleSealedShares node.transitionServiceToOpen node.triggerACMERefresh
	node.supportsLastingRoot node.triggerLedgerChunk
	node.triggerLedgerRekey node.triggerRecoverySharesRefresh node.triggerSnapshot refreshAppBytecodeCache
	removeJwtPublicSigningKeys setJwtPublicSigningKeys`
)

// Members returns the names that the ccf object has at a place, such as "kv" and
// "crypto.sign".
func Members(at Place) []string {
	if at == Governance {
		return strings.Fields(everywhere + governance)
	}
	return strings.Fields(everywhere + endpoints)
}

// sometimes are members that only some calls have.
var sometimes = []string{"historicalState"}

// inherited are what every object has; who calls these looks for members.
var inherited = []string{"hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable", "toLocaleString", "toString", "valueOf"}
