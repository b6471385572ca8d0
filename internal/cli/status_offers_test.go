package cli

import (
	"strings"
	"testing"

	"synod/internal/cli/command"
)

func TestStatusNeverAdvisesAShorterOffer(t *testing.T) {
	s := newSeatedService(t, "virtual")
	own := s.urls[0]
	s.backUp("A", "lagging")
	s.commitUnseen()
	s.stop()
	short := s.offer("b", "lagging", "B")
	s.run(1, "status --as m2", "synod recovery approve --as m2\n")
	s.address = strings.TrimPrefix(own, "https://")
	s.offer("a", "A", "A2")
	s.run(1, "status --as m2", "synod recovery approve --as m2\n")
	s.use(short, "B")
	s.run(command.ExitUnverified, "status --as m2 --policy A.json", `(?s)the seat "a" offers a longer.*synod recovery approve --as m2 --url `+own+" --policy A.json\n")
	s.run(0, "recovery status", `next: the seat "a" offers a longer ledger at `+own)
}
