//go:build e2e

package verifiers

import (
	"maps"
	"slices"
	"strings"
)

// key is what a user passes as the trusted identity.
type key struct {
	listed []identity // what the user means to trust
	text   string     // the content of the file
	absent bool       // the option is left out
	blank  bool       // the option has an empty value, as from an unset variable

	policy      []byte // a trust file; text is then a pin beside it, or empty
	successions []byte // the saved list, for a verifier that has no other source
}

func trusting(listed ...identity) *key {
	k := &key{listed: listed}
	for _, id := range listed {
		k.text += id.certificate
	}
	return k
}

// fingerprints returns the key for a verifier that takes a fingerprint instead of a file.
func (k *key) fingerprints() string {
	var list []string
	for _, id := range k.listed {
		list = append(list, id.fingerprint)
	}
	return strings.Join(list, ",")
}

// keyAlterations leave the input honest, and alter what the user trusts.
func (w *world) keyAlterations(base input) (list []input) {
	add := func(col column, name string, k *key, want verdict) {
		in := base
		in.column, in.name, in.key, in.want = col, name, k, want
		list = append(list, in)
	}
	own, foreign := base.owner.identity, w.other.identity
	add(anotherService, "its key", trusting(foreign), refused)
	if base.owner.earlier != nil {
		// Anybody can recover the public part of a ledger, so a key says nothing about its successor.
		add(anotherService, "the key before the recovery", trusting(*base.owner.earlier), "")
	}
	add(secondCertificate, "listed after the right one", trusting(own, foreign), verified)
	add(secondCertificate, "listed before the right one", trusting(foreign, own), "")
	add(emptyOption, "the key", &key{blank: true}, refused)
	add(emptyOption, "the file of the key", &key{}, refused)
	add(noKey, "left out", &key{absent: true}, "")
	return list
}

// optionAlterations pass each option with an empty value, and with a wrong one.
func optionAlterations(base input, options map[string]string) (list []input) {
	add := func(col column, option, value string) {
		in := base
		in.column, in.name, in.option, in.want = col, "option "+option, []string{option, value}, refused
		list = append(list, in)
	}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		add(emptyOption, option, "")
		if options[option] != "" {
			add(changed, option, options[option])
		}
	}
	return list
}
