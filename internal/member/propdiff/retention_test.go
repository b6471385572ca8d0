package propdiff

import (
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

func withConstitution(t *testing.T, text string) *State {
	t.Helper()
	s := threeMembers(t)
	tx := s.store.Begin()
	defer tx.Release()
	testkit.NoError(t, tables.PutJSON(tx, tables.Constitution, tables.UnitKey(), text))
	testkit.NoError(t, tables.PutJSON(tx, tables.Retention, tables.UnitKey(), tables.RetentionPolicy{UpTo: 41}))
	testkit.NoError(t, s.store.Commit(tx.WriteSet(), synod.TxID{View: 1, SeqNo: 2}))
	return s
}

func TestEachWriteOfARetentionIsLasting(t *testing.T) {
	s := withConstitution(t, constitutions.Default()+`
actions.set("tidy", { check() {}, run: () => actions.get("set_retention").run({ period_seconds: 3600 }) });`)
	for actions, want := range map[string]string{
		`{"name":"set_retention","args":{"period_seconds":2592000}}`: "older than 30 days. Today, that means those before 20",
		`{"name":"set_retention","args":{"up_to":41}}`:               "up to 41.", // the same row again can reach further
		`{"name":"tidy"}`:                    "older than 1 hour.",
		`{"name":"set_retention","args":{}}`: "",
		`{"name":"trigger_snapshot"}`:        "",
	} {
		got := testkit.Must(s.Preview(t.Context(), []byte(`{"actions":[`+actions+`]}`))).Lasting
		if want == "" && len(got) == 0 {
			continue
		}
		if want == "" || len(got) == 0 || !strings.Contains(got[0], want) || !slices.Equal(got[1:], []string{retentionKeeps, retentionLasts, retentionBinds}) {
			t.Errorf("%s: got %q, want %q with its consequences", actions, got, want)
		}
	}
}

func TestVoterReadsThatThePresentPeriodEnds(t *testing.T) {
	s := withConstitution(t, constitutions.Default())
	tx := s.store.Begin()
	defer tx.Release()
	testkit.NoError(t, tables.PutJSON(tx, tables.Retention, tables.UnitKey(), tables.RetentionPolicy{PeriodSeconds: 7200}))
	testkit.NoError(t, s.store.Commit(tx.WriteSet(), synod.TxID{View: 1, SeqNo: 3}))
	const ends = "This ends the present period of 2 hours: "
	for args, want := range map[string]string{
		`{"up_to":41}`:                       ends + "later transactions then stay until another vote. To keep it, the proposal must have that period (--arg period_seconds=7200).",
		`{"period_seconds":60}`:              ends + "a shorter one",
		`{"period_seconds":9000}`:            ends + "a longer one",
		`{"period_seconds":7200,"up_to":41}`: "",
	} {
		body := []byte(`{"actions":[{"name":"set_retention","args":` + args + `}]}`)
		got := strings.Join(testkit.Must(s.Preview(t.Context(), body)).Lasting, " ")
		if !strings.Contains(got, want) || strings.Contains(got, ends) != (want != "") {
			t.Errorf("%s: got %q, want %q", args, got, want)
		}
	}
}

func TestHarmlessRetentionHidesNoLaterOne(t *testing.T) {
	body := []byte(`{"actions":[{"name":"set_retention","args":{}},{"name":"set_retention","args":{"period_seconds":1}}]}`)
	for _, got := range []string{DescribedIn("").Title(body, nil), strings.Join(RetentionWarnings(t.Context(), nil, body), " ")} {
		if !strings.Contains(got, "older than 1 second") {
			t.Errorf("got %q, want the period", got)
		}
	}
}

func TestConstitutionWithoutRetentionNamesItsUpgrade(t *testing.T) {
	s := withConstitution(t, constitutions.Default()+"\nactions.delete('set_retention');")
	_, err := s.Preview(t.Context(), []byte(`{"actions":[{"name":"set_retention","args":{}}]}`))
	if err == nil || !strings.Contains(err.Error(), "synod constitution upgrade") {
		t.Errorf("got %v, want the command that adds the action", err)
	}
}
