// Package member is the client of the operator member: the member with is_operator, as which the managed
// service acts in every network.
//
// The operator member can pass alone only the actions that are needed to run nodes (constitutions/managed).
// It holds a recovery share only in networks whose members have no encryption keys. Its signing key is in a
// file, behind a command, or with people who sign by hand-off.
//
// Invariant: each signed request is bound to one network, because the key is the same in all.
//
// Reading order: operator.go (keys and connections), govern.go (proposals and the share), signer.go.
package member
