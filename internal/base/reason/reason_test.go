package reason

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestReadsLikeThePortal(t *testing.T) {
	text, err := os.ReadFile("testdata/cases.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases struct {
		Limits    map[string]int
		Proposals []struct {
			Text   string
			Reason Reason
		}
		Ballots []struct{ Script, Comment string }
	}
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	limits := map[string]int{"title": titleMax, "description": descriptionMax, "links": linksMax, "link": linkMax, "comment": commentMax}
	if !maps.Equal(limits, cases.Limits) {
		t.Errorf("got the limits %v, want %v", limits, cases.Limits)
	}
	for _, c := range cases.Proposals {
		if got := Of([]byte(c.Text)); got.Title != c.Reason.Title || got.String() != c.Reason.String() {
			t.Errorf("%s: got %q, want %q", c.Text, got, c.Reason)
		}
	}
	for _, c := range cases.Ballots {
		if got := CommentOf(c.Script); got != c.Comment {
			t.Errorf("%q: got %q, want %q", c.Script, got, c.Comment)
		}
	}
}

func TestLimitsCountCharacters(t *testing.T) {
	for _, over := range []int{0, 1, 100_000} {
		for i, r := range []Reason{
			{Title: strings.Repeat("😀", titleMax+over)},
			{Description: strings.Repeat("😀", descriptionMax+over)},
			{Links: slices.Repeat([]string{"http://a"}, linksMax+over)},
			{Links: []string{"http://" + strings.Repeat("a", linkMax-len("http://")+over)}},
		} {
			foreign, err := json.Marshal(map[string]Reason{"reason": r})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := r.AddTo([]byte(`{"actions":[]}`)); (err != nil) != (over > 0) || Of(foreign).IsZero() != (over > 0) {
				t.Errorf("reason %d, %d over the limit: got %v and %.20q, want it taken only within the limit", i, over, err, Of(foreign))
			}
		}
		comment := strings.Repeat("😀", commentMax+over)
		if _, err := WithComment("", comment); (err != nil) != (over > 0) || (CommentOf(commentPrefix+`"`+comment+"\"\n") == "") != (over > 0) {
			t.Errorf("comment %d over the limit: got %v, want it taken only within the limit", over, err)
		}
	}
}

func TestReasonKeepsTheOtherBytes(t *testing.T) {
	got, err := Reason{Title: "a"}.AddTo([]byte("{ \"actions\": [1.0, \"<\"] }\r\n"))
	if want := "{ \"actions\": [1.0, \"<\"] ,\"reason\":{\"title\":\"a\"}}\r\n"; err != nil || string(got) != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestCommentNeverBecomesCode(t *testing.T) {
	const comment = "a\nb\rc\u2028d\u2029e\x00\"\\"
	script, err := WithComment("code", comment)
	if err != nil || script[strings.IndexAny(script, "\n\r\u2028\u2029\x00"):] != "\ncode" || CommentOf(script) != comment {
		t.Errorf("got %q, %v, want the comment in one line", script, err)
	}
}

func TestScriptIsTheOneThatNodesRun(t *testing.T) {
	if got, _ := ScriptOf([]byte(`{"ballot":"a","Ballot":"b"}`)); got != "a" {
		t.Errorf("got %q, want a", got)
	}
}

func TestQuoteCannotPoseAsOutput(t *testing.T) {
	got := Quote(" ", "a\x1b[2J\r\n\n\nverified:   \u202eb\rc")
	if want := " > a<U+001B>[2J\n > verified: <U+202E>b c\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
