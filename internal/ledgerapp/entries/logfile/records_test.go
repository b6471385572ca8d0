package logfile

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"

	"synod/internal/lab/testkit"
)

// read returns each record as LINE=TEXT or LINE!FAULT, and the error after them.
func read(r io.Reader, format Format, finished bool) ([]string, error) {
	return readWith(r, Options{Format: format, Finished: finished})
}

func readWith(r io.Reader, o Options) (all []string, _ error) {
	text, compressed, err := Unpack(r)
	if err == nil {
		err = SkipNULs(text)
	}
	if err != nil {
		return nil, err
	}
	o.Finished = o.Finished || compressed
	for record, err := range Records(text, o) {
		if record.Warning != "" {
			all = append(all, "warning: "+record.Warning)
		}
		switch {
		case err != nil:
			return all, err
		case errors.Is(record.Fault, ErrRepeatedHeader), errors.Is(record.Fault, ErrEmptyRow):
		case record.Fault != nil:
			all = append(all, fmt.Sprintf("%d!%s", record.Line, record.Fault))
		default:
			all = append(all, fmt.Sprintf("%d=%s", record.Line, record.Text))
		}
	}
	return all, nil
}

func asUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(mark + text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func packed(members ...string) string {
	var b bytes.Buffer
	for _, member := range members {
		w := gzip.NewWriter(&b)
		testkit.Must(w.Write([]byte(member)))
		testkit.Must(0, w.Close())
	}
	return b.String()
}

var samples = []struct {
	format Format
	text   string
	want   []string
}{
	{Text, "a Ċ😀\n\n  at b \n\"c\n", []string{"1=a Ċ😀", "3=  at b ", `4="c`}},
	{JSONLines, " {\"a\": \"😀\"}\n\n[1]\n", []string{`1={"a": "😀"}`, "3=[1]"}},
	{CSV, "\"z;\",a,\n1,\"x\r\"\"y\"\",\",\"5\"\" <\"\n\n,,\n", []string{`2={"z;":"1","a":"x\r\"y\",","column 3":"5\" <"}`}},
	{CSV, "a, \"b, c\", d\n1, \" x, y\",  z \n , , \n", []string{`2={"a":"1","b, c":" x, y","d":"z"}`}},
	{CSV, "a,b , c\n1, 2, 3 \n", []string{`2={"a":"1","b":" 2","c":" 3 "}`}},
	{CSV, ";;\na;b\n;\n\"\";\"\"\n1;,\n", []string{`5={"a":"1","b":","}`}},
	{CSV, "a;b\n1,5;\"ü;\"\n2;3\n", []string{`2={"a":"1,5","b":"ü;"}`, `3={"a":"2","b":"3"}`}},
	{CSV, "a\tb\n1\t2\" \n", []string{`2={"a":"1","b":"2\" "}`}},
	{CSV, "\"a\nb\"|c\n1|2\n", []string{`3={"a\nb":"1","c":"2"}`}},
	{CSV, ",paid\nfirst,5\n", []string{`2={"column 1":"first","paid":"5"}`}},
	{CSV, "sep=,\nsaid,by;to\nyes; no,1\n", []string{`3={"said":"yes; no","by;to":"1"}`}},
	{CSV, "sep=|\na,|b\n1|2\n", []string{`3={"a,":"1","b":"2"}`}},
	{JSONArray, "[\n {\n  \"a\": [1, \"],\\\"\"]\n },\n 12.50, \"\"\n]\n[ ][true]\n", []string{`2={"a":[1,"],\""]}`, "5=12.50", `5=""`, "7=true"}},
}

var savings = map[string]func(string) string{
	"plain":      func(s string) string { return s },
	"mark, CRLF": func(s string) string { return mark + strings.ReplaceAll(s, "\n", "\r\n") },
	"UTF-16 LE":  func(s string) string { return asUTF16(binary.LittleEndian, s) },
	"UTF-16 BE":  func(s string) string { return asUTF16(binary.BigEndian, s) },
	"NULs":       func(s string) string { return "\x00\x00\x00" + s },
	"gzip":       func(s string) string { return packed("\x00\x00" + s) },
	"gzip twice": func(s string) string { return packed(asUTF16(binary.LittleEndian, s)) + packed("") },
}

func TestRecordsDoNotDependOnHowAFileIsSaved(t *testing.T) {
	for _, c := range samples {
		for name, save := range savings {
			text := save(c.text)
			for _, r := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
				if got, err := read(r, c.format, false); err != nil || !slices.Equal(got, c.want) {
					t.Errorf("%q, %s: got %q, %v, want %q", c.text, name, got, err, c.want)
				}
			}
		}
	}
}

// An entry cannot be corrected, so what a growing file gives must stay true.
func TestEveryStartOfAFileGivesOnlyWholeRecords(t *testing.T) {
	for _, c := range samples {
		for name, save := range savings {
			text := save(c.text)
			for size := range len(text) {
				got, err := read(strings.NewReader(text[:size]), c.format, false)
				failed := err != nil && !errors.As(err, new(*UnfinishedError))
				if failed || len(got) > len(c.want) || !slices.Equal(got, c.want[:len(got)]) {
					t.Errorf("%q, %s, %d bytes: got %q, %v", c.text, name, size, got, err)
				}
			}
		}
	}
}

func TestBadAndUnfinishedRecordsAreNamed(t *testing.T) {
	damaged := []byte(packed("a\n"))
	damaged[len(damaged)-5]++
	for _, c := range []struct {
		format     Format
		finished   bool
		text, want string
	}{
		{Text, false, "a\rb\nc", "1=a\rb|line 2: it has no line end"},
		{Text, true, "a\nb", "1=a|2=b|<nil>"},
		{Text, false, packed("a\nb", "c\nd"), "1=a|2=bc|3=d|<nil>"},
		{Text, false, packed("a\nb") + packed("c")[:5], "1=a|line 2: the gzip data is cut off"},
		{Text, false, string(damaged), "gzip: invalid checksum"},
		{Text, false, "J\xf6rg\nb\n", "1!column 2: 0xF6 is not UTF-8: save the file as UTF-8|2=b"},
		{Text, false, "\xff\xfea\x00\x00\xd8\n\x00b\x00\n\x00", "1!column 2: incomplete UTF-16 character: save the file as UTF-8|2=b"},
		{Text, false, asUTF16(binary.BigEndian, strings.Repeat("€😀", 3000)+"\uFFFD\n"), "1=" + strings.Repeat("€😀", 3000) + "\uFFFD|<nil>"},
		{Text, true, "\xff\xfea\x00\n\x00\x3d\xd8", "1=a|line 2: the file ends within a character"},
		{Text, false, strings.Repeat("x", RecordMax+1) + "\nb\n", "longer than 33554432 bytes: want one entry on each line|2=b"},
		{Text, false, "\xff\xfe\x00\x00a\x00\x00\x00", "UTF-32"},
		{Text, false, "\x00\x00\xfe\xff\x00\x00\x00a", "UTF-32"},
		{JSONLines, false, "1\n{}", "1=1|2={}|<nil>"},
		{JSONLines, false, "1\n{\"a", "1=1|line 2: it is half-written"},
		{CSV, false, "a,b\n1,2\n1\n1,2\n", `3!the number of its columns is 1, but the header has 2|4={"a":"1","b":"2"}`},
		{CSV, false, "a,b\n1\n1,2\n", "line 2: it does not have the columns of line 1"},
		{CSV, false, "a,b\n1,2\na,b\n\"a\",b\n", `line 3 equals the header`},
		{CSV, false, "a,b\n1,2\na,b\n\"a\",b\n", `|4={"a":"a","b":"b"}|<nil>`},
		{CSV, true, "a\n1\na\n", "3!it equals the header, and may be data"},
		{CSV, true, "550e8400-e29b-41d4-a716-446655440000,ann\n6ba7b810-9dad-11d1-80b4-00c04fd430c8,bob\n", "its cell 1 looks like data"},
		{CSV, true, "ann,1/5/2026 3:15 PM\nbob,1/6/2026 9:15 AM\n", "its cell 2 looks like data"},
		{CSV, true, "ann,3:15 PM\nbob,9:15 AM\n", "its cell 2 looks like data"},
		{CSV, true, "ann,TRUE\nbob,FALSE\n", "its cell 2 looks like data"},
		{CSV, false, "who,paid,\n,2025,2026\n", "--header-line 1 or --header-line 2"},
		{CSV, false, "time,heat\n(s),[°C]\n", "--header-line 1 or --header-line 2"},
		{CSV, true, "Report,Sales\nCreated,2026-03-04\n\nitem,amount\nbolts,12\n", "--header-line 1 or --header-line 4"},
		{CSV, true, "Account;Main\r\nBalance;12,50\r\n;\r\ndate;amount\r\n04.03.2026;1,50\r\n", "--header-line 1 or --header-line 4"},
		{CSV, true, "who,paid\n\nann,5\n\nbob,later\n\ncy,7\n", "--header-line 1 or --header-line 5"},
		{CSV, true, "Report,Sales\nCreated,2026-03-04\nitem,amount\nbolts,12\n", "--header-line 1 or --header-line 3"},
		{CSV, true, "Report\nwho;paid\n", "line 1: it may be the header, a title"},
		{CSV, true, "said\n" + strings.Repeat("1\n", 2*titleMax) + "a;b\n", "--header-line 1 or --header-line 22"},
		{CSV, false, "a\n\"1\n2\n", "line 2: a quotation mark is not closed"},
		{CSV, false, "\"a,b\n1,2\n", "line 1: a quotation mark is not closed, and takes in the rows below it"},
		{CSV, true, "a\r1\r\"2", `2={"a":"1"}|3!a quotation mark is not closed`},
		{CSV, false, "a,b\n1,\"x\r\ny\nz\r\"\r\n", `2={"a":"1","b":"x\r\ny\nz\r"}|<nil>`},
		{CSV, false, "a,b\n1,\"x\"y\n", "2!cell 2 has text after its closing quotation mark:"},
		{CSV, false, "a,b\n\"1\" ,2\n", "2!cell 1 has text after its closing quotation mark:"},
		{CSV, false, "a,b\n1,\"x\n2,\"y\"\n3,z\n", "2!cell 2 has text after its closing quotation mark in line 3:"},
		{CSV, false, "a,b\n1,5\" disk\n2,x\n", `2={"a":"1","b":"5\" disk"}|3={"a":"2","b":"x"}`},
		{CSV, false, "a,b,c\n1,2,3\n1, \"x,y\"\n", "3!cell 2 has a quotation mark, but does not begin with one"},
		{CSV, false, "a\tb\n1\t \"x\"\n", "2!cell 2 has a quotation mark, but does not begin with one"},
		{CSV, false, "\"a\"x,b\n1,2\n", "line 1: the header: cell 1 has text after"},
		{CSV, false, "a,a\n", `line 1: the header: two columns have the name "a"`},
		{CSV, false, strings.Repeat(",", columnsMax) + "a\n", "more than 16384 columns"},
		{CSV, false, "{\"a\":1}\n", "it is JSON"},
		{JSONArray, false, "{}", "line 1: it does not begin a JSON array"},
		{JSONArray, false, "[1,\n2", "1=1|line 2: the array is not closed"},
		{JSONArray, false, "[{}", "1={}|line 1: the array is not closed"},
		{JSONArray, false, "[1 2,\n3]", "after top-level value|2=3"},
		{JSONArray, false, "[1,]", "1=1|1!the element is not one JSON value"},
	} {
		all, err := read(strings.NewReader(c.text), c.format, c.finished)
		if got := strings.Join(append(all, fmt.Sprint(err)), "|"); !strings.Contains(got, c.want) {
			t.Errorf("%.40q: got %.200q, want %q", c.text, got, c.want)
		}
	}
}

func TestOptionsReadWhatAFileDoesNotSay(t *testing.T) {
	windows := testkit.Must(FindCodePage("Windows-1252"))
	for _, c := range []struct {
		Options
		text, want string
	}{
		{Options{Format: CSV, Table: Table{HeaderLine: 3}}, "\"5 disks\n\na;b\n1;2\n", `4={"a":"1","b":"2"}|<nil>`},
		{Options{Format: CSV, Table: Table{HeaderLine: 3}}, mark + "Title,\r\n,\r\na,b\r\n1,2\r\n", `4={"a":"1","b":"2"}|<nil>`},
		{Options{Format: CSV, Table: Table{HeaderLine: 3}}, "Title\n", "line 3: the text ends before the header that --header-line names"},
		{Options{Format: CSV, Table: Table{HeaderLine: 2}}, "Title\na,b\n", "<nil>"},
		{Options{Format: CSV, Table: Table{HeaderLine: 1}}, "a,b\n\nx,y\n", `3={"a":"x","b":"y"}|<nil>`},
		{
			Options{Format: CSV, Table: Table{HeaderLine: 1, Columns: []string{"a", "b"}}},
			"\"Unit\nprice\",Count\n5,2\n",
			"line 1: a quotation mark is not closed, so the header goes on below it: pass its last line as --header-line",
		},
		{Options{Format: CSV, Table: Table{HeaderLine: 2, Columns: []string{"a", "b"}}}, "\"Unit\nprice\",Count\n5,2\n", `3={"a":"5","b":"2"}|<nil>`},
		{Options{Format: CSV, Table: Table{HeaderLine: 2, Columns: []string{"a", "b"}}}, "\"Price\r\n\",Count\r\n5,2\r\n", `3={"a":"5","b":"2"}|<nil>`},
		{Options{Format: CSV}, "a,b\r\nx,\r\ny,1\r\n", `2={"a":"x","b":""}|3={"a":"y","b":"1"}|<nil>`},
		{Options{Format: CSV, Table: Table{HeaderLine: 1}}, "a, b\nx, y\n", `2={"a":"x","b":"y"}|<nil>`},
		{Options{Format: CSV}, "a, b\n\nx,1\n", `3={"a":"x","b":"1"}|<nil>`},
		{Options{Format: CSV}, "a;b\nbolts;12,50 €\nnuts;7\n", `2={"a":"bolts","b":"12,50 €"}|3={"a":"nuts","b":"7"}|<nil>`},
		{Options{Format: CSV, Finished: true}, "a\n$5\n7\n", `2={"a":"$5"}|3={"a":"7"}|<nil>`},
		{Options{Format: Text, CodePage: testkit.Must(FindCodePage("windows-1252"))}, "\x80\n", "1=€|<nil>"},
		{Options{Format: Text, CodePage: testkit.Must(FindCodePage("latin1"))}, "\xa4\xf6\x80\n", "1=¤ö\u0080|<nil>"},
		{Options{Format: CSV, CodePage: windows}, "\x80,b\nK\xf6ln,1\nKöln,2\n", `2={"€":"Köln","b":"1"}|3={"€":"Köln","b":"2"}|<nil>`},
		{Options{Format: Text, CodePage: windows}, "a\x81\n", "1!column 2: 0x81 is no character of Windows 1252|<nil>"},
		{Options{Format: Text, CodePage: testkit.Must(FindCodePage("iso-8859-2"))}, "\xa3\xf3d\xbc\n", "1=Łódź|<nil>"},
		{Options{Format: JSONArray, CodePage: windows}, "[\"\xe4\"]", `1="ä"|<nil>`},
	} {
		all, err := readWith(iotest.OneByteReader(strings.NewReader(c.text)), c.Options)
		if got := strings.Join(append(all, fmt.Sprint(err)), "|"); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
	for _, name := range []string{"IBM037", "Shift_JIS", "UTF-16", "ansi"} {
		_, err := FindCodePage(name)
		if err == nil {
			t.Errorf("%s is accepted, although it is no code page that extends ASCII", name)
		}
	}
}
