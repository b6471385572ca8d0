// Package sharekey encrypts recovery shares for the nodes of a service. A member can then
// send a share through another party, such as the server of a managed service, where the
// TLS connection of the member's browser ends. Only the nodes can read the share.
//
// While a service waits for shares, all its nodes offer the same public key (Offer). The
// private key is derived from a secret that all nodes have: on hardware a random one for this
// recovery, otherwise the ledger secret. The ledger keeps submitted shares encrypted with the
// same secret, so this key gives no access to further data.
// Every node can decrypt a share that was encrypted for another node, also after an
// election. No node stores the key.
//
// A receiver can verify an offer step by step: the service signed the node's certificate;
// the node's key signed the offered key; the evidence binds the node's key to the code that
// the node runs on its hardware. Virtual evidence proves nothing.
//
// Shares are encrypted with HPKE (RFC 9180) in base mode: DHKEM(P-384, HKDF-SHA384),
// HKDF-SHA384, AES-256-GCM. The member's ID is in the info, so that nobody can submit
// another member's share as their own.
package sharekey
