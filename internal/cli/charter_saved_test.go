package cli

import (
	"strings"
	"testing"

	"synod/internal/member/activation"
	"synod/internal/member/state"
)

// saveAs keeps charter.json for a network, with what a server has reported about it.
func (f *founders) saveAs(network, address, certificate string) {
	store := activation.NewStore(state.In(f.env["XDG_STATE_HOME"]))
	_, err := store.Save(network, []byte(f.text("charter.json")), address, certificate)
	f.must(err)
}

func TestAnotherAddressDoesNotAvoidACharterThatNamesCode(t *testing.T) {
	f := newFounders(t)
	f.found(meantStart, "default.js", "other.js")
	f.save("https://another.example")
	f.refuses("--as alice", "(?s)constitution: the service was founded with.*--charter none")
	const warning = "warning: the service runs on hardware, but no policy"
	f.run(0, "member activate --as alice --charter none", "(?s)"+warning+".*is active")

	f.found(meantStart)
	said := f.run(0, "member activate --as alice", "(?s).*as hardware proves.*")[0]
	if strings.Contains(said, warning) {
		t.Errorf("a warning although the charter names the code:\n%s", said)
	}
	f.found(meantStart, "default.js", "other.js")
	f.run(0, "attest policy "+f.env["SYNOD_URL"]+" --out present.json", "")
	f.run(0, "member activate --as alice --policy present.json", "is active") // the charter has served its purpose for her
	f.refuses("--as bob", "constitution: the service was founded with")
}

// The server founds only the network with the weaker charter, and reports it for both requests.
func TestNewerCharterDoesNotHideAnOlderOne(t *testing.T) {
	f := newFounders(t)
	f.withoutHardware()
	f.found(meantStart, `": 2`, `": 1`)
	strong := f.text("charter.json")
	create := func(state, certificate string) {
		f.env["XDG_STATE_HOME"] = state
		f.put("charter.json", strong)
		f.saveAs("bank", f.env["SYNOD_URL"], certificate)
		f.put("charter.json", strings.Replace(strong, `"recovery_threshold": 2`, `"recovery_threshold": 1`, 1))
		f.saveAs("trial", f.env["SYNOD_URL"], certificate)
	}
	create("same-key", f.text("service1/cert.pem"))
	f.refuses("--as alice", "(?s)of bank.*recovery threshold: .* is 1, but the charter has 2")
	create("same-address", "") // an honest server uses the address of a deleted network again
	f.run(0, "member activate --as alice", "warning: you have created the network bank, .* recovery threshold")
}
