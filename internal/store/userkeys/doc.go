// Package userkeys keeps a user's ID when its certificate changes, and ends the access of a removed key.
//
// A user's ID is the fingerprint of its first certificate. Its rows stay under that ID, because applications read them
// there. tables.UserIDs leads from each later certificate to the ID.
//
// Nodes take these steps after a constitution has carried out a proposal. So the steps also work with the constitution
// of an earlier release or of CCF, and nothing but an accepted proposal causes them.
//
// Reading order: lookup.go, pass_on.go, end_keys.go.
package userkeys
