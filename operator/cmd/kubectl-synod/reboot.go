package main

import (
	"cmp"
	"strings"

	"synod/internal/base/printable"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// stateOf returns the state of a network for people. While a recovery keeps it closed, that is for whom it waits.
func stateOf(s *v1alpha1.NetworkStatus) string {
	w := s.Waiting
	if w == nil || w.For == model.WaitingForSuccessions {
		return cmp.Or(s.State, "the operator has not seen it yet")
	}
	if !w.People {
		return "waiting for keepers"
	}
	var names []string
	for _, m := range w.Members {
		names = append(names, cmp.Or(m.Name, m.ID))
	}
	return strings.TrimSuffix("waiting for members: "+printable.OneLine(strings.Join(names, ", ")), ": ")
}

// rebootText returns a paragraph that says what a reboot would mean now, or what keepers are doing after one.
// When people have to act, a condition says so.
func rebootText(s *v1alpha1.NetworkStatus) string {
	switch {
	case s.Waiting != nil && !s.Waiting.People:
		return "\n" + wrap("", "Recovery: "+printable.OneLine(s.Waiting.Message), "") + "\n"
	case s.Reboot != nil:
		return "\n" + wrap("", "After a reboot: "+printable.OneLine(s.Reboot.Message), "") + "\n"
	}
	return ""
}
