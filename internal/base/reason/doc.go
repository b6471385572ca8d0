// Package reason writes and reads members' own words in signed messages: the reason of a proposal, and
// the comment of a ballot. Nodes know nothing of either.
//
// A reason is the field "reason" beside "actions". A comment is the first line of the ballot's script,
// because nodes serve only the script.
//
// The portal's reason.ts must read the same bytes alike: both are tested with testdata/cases.json. As in
// JSON.parse, keys match exactly, and the last of two counts.
//
// The package starts no goroutine.
package reason
