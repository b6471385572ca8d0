//go:build e2e

package logs

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const (
	payments = `{"who":"ann","paid":"1,50"} {"who":"bob","paid":"20"}`
	cities   = `{"who":"ann","city":"Graz"} {"who":"bob","city":"Bern"}`
)

// tables has files of CSV, each with its options, and with its entries or a part of its refusal.
var tables = []struct{ name, text, options, entries, refusal string }{
	{"commas", "who,paid\nann,\"1,50\"\nbob,20\n", "", payments, ""},
	{"semicolons", "who;paid\nann;1,50\nbob;20\n", "", payments, ""},
	{"tabs", "who\tpaid\rann\t1,50\rbob\t20\r", "", payments, ""},
	{"bars", "who|paid\nann|1,50\nbob|20\n", "", payments, ""},
	{"mark and no last line end", "\ufeff\"who\";paid\r\nann;1,50\r\nbob;20", "", payments, ""},
	{"empty rows", ";\nwho;paid\n\nann;1,50\n;\n  \nbob;20\n\"\";\"\"\n", "", payments, ""},
	{"blank line after each row", "who;paid\r\r\nann;1,50\r\r\nbob;20\r\r\n", "", payments, ""},
	{"spaces", "who, paid\nann, \"1,50\"\nbob , 20\n", "", payments, ""},
	{"line of Excel", "sep=:\nwho:paid\nann:1,50\nbob:20\n", "", payments, ""},
	{"joined files", "who;paid\nann;1,50\nwho;paid\nbob;20\n", "", payments, ""},
	{"bytes of cells", "a,b\n\" x\r\ny\rz\n\"\"\",5\" <disk> \n", "--header-line 1", `{"a":" x\r\ny\rz\n\"","b":"5\" <disk> "}`, ""},
	{"only a header", "who,paid\n", "--header-line 1", "", ""},
	{"header of a new log", "who,paid\n", "--overlap keep", "", ""},
	{"first amount is missing", "who,paid\nann,\nbob,20\n", "", `{"who":"ann","paid":""} {"who":"bob","paid":"20"}`, ""},
	{"later amount is missing", "who,paid\nann,5\ncy,n/a\nbob,20\n", "", `{"who":"ann","paid":"5"} {"who":"cy","paid":"n/a"} {"who":"bob","paid":"20"}`, ""},

	{"row of words or header", "who,paid\nann,5\ncy,later\nbob,20\n", "", "", "--header-line 1 or --header-line 3"},
	{"only words", "ann,Graz\nbob,Bern\n", "", "", "--header-line. If the file has no header, name the columns with --columns"},
	{"only words in a log", "ann,Graz\nbob,Bern\n", "--overlap keep", "", "--columns"},
	{"one row of words", "ann,Graz\n", "", "", "--columns"},
	{"no value above numbers", "ann,n/a\nbob,20\n", "", "", "--columns"},
	{"words with a header", "who,city\nann,Graz\nbob,Bern\n", "--header-line 1", cities, ""},
	{"words without a header", "ann,Graz\nbob,Bern\n", "--columns who,city", cities, ""},

	{"title", "Payments\nMarch\nwho;paid\nann;1,50\nbob;20\n", "", payments, ""},
	{"code fence", "```csv\nwho;paid\nann;1,50\nbob;20\n```\n", "", payments, ""},
	{"title of a log", "Payments\nwho;paid\nann;1,50\nbob;20\n", "--overlap keep", payments, ""},
	{"title set apart", "Payments, March\n\nwho;paid\nann;1,50\nbob;20\n", "", payments, ""},
	{"padded title", "Payments, March;\n;\nwho;paid\nann;1,50\nbob;20\n", "", payments, ""},
	{"narrow title", "Payments, March\n\nwho,paid,to\nann,5,bob\n", "", `{"who":"ann","paid":"5","to":"bob"}`, ""},
	{"header above a long row", "who,paid\nann,none,late\nbob,20,\n", "", "", "--header-line 1 or --header-line 2"},
	{"header above a row with a comma", "who;to;paid\nann;bob, cy\ncy;dee;1,50\n", "", "", "--header-line 1 or --header-line 2"},
	{"title or one column", "name\nSmith, John\nDoe, Jane\n", "", "", "--header-line"},
	{"one column", "name\nSmith, John\nDoe, Jane\n", "--separator tab --header-line 1", `{"name":"Smith, John"} {"name":"Doe, Jane"}`, ""},
	{"one column that grows", "name\nann\nbob\n", "--overlap keep", "", "--header-line"},
	{"wide title set apart", "People,March\n\nwho,city\nann,Graz\nbob,Bern\n", "", "", "it may be the header, a title"},
	{"wide title as a sentence", "People, March\nwho,city\nann,Graz\n", "", "", "it may be the header, a title"},
	{"wide title above numbers", "Payments;March\nwho;paid\nann;1,50\n", "", "", "it may be the header, a title"},
	{"named header", "Payments;\"March\nwho;paid\nann;1,50\nbob;20\n", "--header-line 2", payments, ""},
	{"header below the end", "who,paid\nann,5\n", "--header-line 9", "", "ends before the header"},
	{"details above", "From,ann,\nTo,bob,\n,,\nwho,paid,to\nann,5,bob\n", "--rejects rejects", "", "it may be the header, a title"},
	{"two rows of names", "Who,,Paid\nfirst,last,EUR\nann,lee,5\n", "", "", "--columns"},
	{"units", "who;paid\n;EUR\nann;1,50\nbob;20\n", "", "", "--header-line"},
	{"units replaced", "who;paid\n;EUR\nann;1,50\nbob;20\n", "--header-line 2 --columns who,paid --separator ;", payments, ""},
	{"separator after each row", "who,paid\nann,none,\nbob,20,\n", "", "", "--header-line 1"},

	{"no header", "ann;5\nbob;20\n", "", "", "--columns"},
	{"one row of data", "4 Mar 2026,ann\n", "", "", "--columns"},
	{"no header above IDs", "A-17,ann\nA-18,bob\n", "", "", "--columns"},
	{"named columns", "ann,\"1,50\"\nbob,20\n", "--columns who,paid", payments, ""},
	{"named columns of a header", "who,paid\nann,\"1,50\"\nbob,20\n", "--columns who,paid", payments, ""},
	{"too few names", "ann,5,bob\n", "--columns who,paid", "", "--columns has names, which is 2"},
	{"years", "who,2025\nann,5\n", "", "", "--header-line"},
	{"years as names", "who,2025\nann,5\n", "--header-line 1", `{"who":"ann","2025":"5"}`, ""},
	{"equal names", "who,who\nann,5\n", "", "", `two columns have the name "who"`},

	{"one separator fits", "who;paid, net\nann;5\n", "", `{"who":"ann","paid, net":"5"}`, ""},
	{"two separators fit", "who;paid, net\nann;1,50\n", "", "", "--separator"},
	{"named separator", "who;paid, net\nann;1,50\n", "--separator ;", `{"who":"ann","paid, net":"1,50"}`, ""},

	{"stray quotation mark", "who,paid\nann,5\n\"bob,20\ncy,30\n", "", "", "line 3: a quotation mark is not closed"},
	{"stray quotation mark in a log", "who,paid\nann,5\n\"bob,20\ncy,30\n", "--overlap keep", "", "line 3: a quotation mark is not closed"},
	{"short row", "who,paid\nann,5\nbob", "", "", "line 3: the number of its columns is 1"},
	{"unfinished row waits", "who;paid\nann;1,50\nbob;20\ncy;3", "--source host", payments, ""},
	{"code page", "who,city\nann,K\xf6ln\n", "--header-line 1", "", "--encoding"},
	{"named code page", "who,city\nann,K\xf6ln\n", "--header-line 1 --encoding windows-1252", `{"who":"ann","city":"Köln"}`, ""},
}

func TestTableIsStoredRightlyOrRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	sandbox := harness.In(dir).StartSandbox(t, "--kind", "ledger", "--members", "1", "--dir", filepath.Join(dir, "sb"), "--address", "127.0.0.1:0")
	run := harness.In(dir).WithEnv(append(sandbox.Env(), "SYNOD_USER="+sandbox.Users[0], "XDG_STATE_HOME="+filepath.Join(dir, "state")))
	for _, c := range tables {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, "table.csv"), []byte(c.text), 0o600))
		args := slices.Concat([]string{"entry", "import", "table.csv", "--format", "csv", "--collection", c.name}, strings.Fields(c.options))
		out, code := run.TryCombined(t, harness.Bin("synod"), args...)
		if (code != 0) != (c.refusal != "") || !strings.Contains(out, c.refusal) {
			t.Errorf("%s: got exit code %d and %s, want the refusal %q", c.name, code, out, c.refusal)
		}
	}
	stored := map[string][]string{}
	for line := range strings.Lines(run.Run(t, harness.Bin("synod"), "entry", "export", "-")) {
		var e struct{ CollectionID, Contents string }
		testkit.NoError(t, json.Unmarshal([]byte(line), &e))
		stored[e.CollectionID] = append(stored[e.CollectionID], e.Contents)
	}
	for _, c := range tables {
		got := strings.Join(stored[c.name], " ")
		if got != c.entries {
			t.Errorf("%s: got the entries %s, want %s", c.name, got, c.entries)
		}
	}
}
