package trust_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/trust"
)

// TestUnchanged holds Check to the cases by which the Python and TypeScript clients tell whether they need it.
// A new refusal or warning for virtual nodes with a trust file needs a case there.
func TestUnchanged(t *testing.T) {
	t.Parallel()
	var file struct {
		Texts map[string]string
		Cases []struct {
			Name, Verdict string
			Edits         [][3]string
		}
	}
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile("testdata/unchanged.json")), &file))
	for _, c := range file.Cases {
		out := checkTexts(t, func(name string) string { return edited(name, file.Texts[name], c.Edits) })
		got := verdict(out)
		switch {
		case out.Trusted == nil:
		case len(out.Trusted.Warnings) > 0:
			got = "warning"
		case !out.Trusted.Recovered && !out.Trusted.Hardware && out.Trusted.Members == "":
			got = "unchanged"
		}
		if got != c.Verdict {
			t.Errorf("%s: got %s (%v), want %s", c.Name, got, out.Error, c.Verdict)
		}
	}
}

func edited(name, text string, edits [][3]string) string {
	for _, edit := range edits {
		switch {
		case edit[0] != name:
		case edit[1] == "":
			text = edit[2]
		default:
			text = strings.Replace(text, edit[1], edit[2], 1)
		}
	}
	return text
}

func checkTexts(t *testing.T, text func(name string) string) (out trust.Output) {
	in := trust.Input{
		Time: testkit.Must(time.Parse(time.RFC3339, text("time"))), Nonce: strings.Repeat("00", 32), Policy: []byte(text("policy")),
		NodeCertificate: text("node_certificate"), Linked: text("linked") == "true", Responses: map[string]trust.Response{},
	}
	testkit.NoError(t, json.Unmarshal([]byte(text("state")), &in.State))
	for range trust.RoundsMax {
		out = trust.Check(in)
		for _, path := range out.Need {
			in.Responses[path] = trust.Response{Status: 404}
			if text(path) != "" {
				in.Responses[path] = trust.Response{Status: 200, Body: []byte(text(path))}
			}
		}
		if len(out.Need) == 0 {
			break
		}
	}
	return out
}
