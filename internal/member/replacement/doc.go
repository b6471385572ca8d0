// Package replacement makes and recognises the proposal that gives a member new keys: set_member with the
// argument "replaces", and then remove_member of the old ID. If the old key is a user too, actions follow that give
// the new key its place.
//
// Invariant: a proposal counts as a replacement only if it changes nothing but the keys. Older constitutions
// do not check that. portal/src/replacement.ts has the same rules; portal/src/testdata/replacements.json tests both.
//
// Reading order: make.go, recognise.go, user.go, holder.go (does somebody hold a key?).
package replacement
