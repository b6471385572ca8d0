package cli

import (
	"testing"

	"synod/internal/cli/command"
)

// m2 was activated in the other service with an earlier release, so it has a record of A alone. The host
// says that it has recovered the other service, and hands out the certificate of a fork of A.
func TestSigningDoesNotGuessTheLostServiceFromTheOnlyRecord(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "fork")
	l.open("--policy A.json", hasSigned)
	l.run(command.ExitUnverified, "trust sign --as m2", "you must say which service")
	l.refuses("A.json", "1 of the 2")
}
