package ledgerapp

import (
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/internal/ledgerapp/wire"
)

func TestASourceCountsTheLinesOfAPack(t *testing.T) {
	f := start(t, wire.Private)
	var want wire.Source
	for _, line := range []string{"a", "b", "c"} {
		want = want.After(wire.Entry{CollectionID: wire.DefaultCollection, Contents: line})
	}
	const pack = "synod-pack v1 2\nb\nc"
	f.add("&source=s&sequence=1", "a")
	tooLong := fmt.Sprint("synod-pack v1 ", sourcePackLinesMax+1, strings.Repeat("\n", sourcePackLinesMax+1))
	for _, contents := range []string{"b", tooLong} {
		f.admin.Post("/transactions"+v+"&source=s&sequence=2&packed=true", body{"contents": contents}).ExpectError(400, synod.CodeInvalidInput)
	}
	f.admin.Post("/transactions"+v+"&packed=true", body{"contents": pack}).Expect(400)
	last := f.add("&source=s&sequence=2&packed=true", pack)
	f.admin.Post("/transactions"+v+"&source=s&sequence=3&packed=true", body{"contents": pack}).ExpectError(409, wire.CodeSequence)
	f.admin.Get("/sources" + v + "&source=s").ExpectBody(`{"digest":"` + want.Digest + `","sequence":3,"writer":"` + f.id("admin") + `","seqno":` + seqnoText(last) + `}`)
}

func seqnoText(transaction string) string {
	_, seqno, _ := strings.Cut(transaction, ".")
	return seqno
}
