package tier

import "testing"

// observed notes a skip instead of making it, or CI would list this package's tests as left out.
type observed struct {
	testing.TB
	skipped bool
}

func (o *observed) Skip(...any)          { o.skipped = true }
func (o *observed) Skipf(string, ...any) { o.skipped = true }

func TestEachTierIncludesThoseBeforeIt(t *testing.T) {
	for _, c := range []struct {
		tier, command    string
		checks, searches bool
	}{
		{"test", "", false, false},
		{"", "", true, false},
		{"check", "make year", true, false},
		{"search", "", true, true},
		{"search", "make year", true, true},
		{"search", "make long", true, false},
	} {
		t.Setenv(variable, c.tier)
		t.Setenv("SYNOD_SEARCH", c.command)
		check, search := &observed{TB: t}, &observed{TB: t}
		Check(check)
		Search(search, "make year")
		if check.skipped == c.checks || search.skipped == c.searches {
			t.Errorf("%+v: Check has skipped: %t, Search has skipped: %t", c, check.skipped, search.skipped)
		}
	}
}

func TestSearchHasTheFullSize(t *testing.T) {
	t.Setenv(variable, "search")
	got := Size(t, "seeds", 5, 50)
	if got != 50 {
		t.Errorf("got %d seeds, want 50", got)
	}
}

// A search under a misspelt name would skip its tests, and pass.
func TestUnknownTierIsRefused(t *testing.T) {
	t.Setenv(variable, "searches")
	defer func() {
		refusal := recover()
		if refusal == nil {
			t.Error("got no panic")
		}
	}()
	Check(t)
}
