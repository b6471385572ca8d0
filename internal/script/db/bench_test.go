package db_test

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"syscall"
	"testing"
	"time"

	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
)

// salaries takes the options of its table, and the length of a row's note.
const salaries = `
	const t = table("salaries", { key: ["company", "employee"], %s })
	const roles = ["engineer", "designer", "manager", "analyst", "support"], note = "x".repeat(%d) || undefined
	const rowOf = (i) => ({ company: "company" + i %% 5, employee: "e" + i, role: roles[i %% 7 %% 5], level: i %% 6, country: "DE", salary: 40000 + i * 7919 %% 90000, note })
	const rowsOf = (from, count) => Array.from({ length: count }, (_, i) => rowOf(from + i))
	export const f = (request) => {
		const { what, from, count } = request.body.json()
		if (what === "page") return { body: t.by.role.listJSON({ prefix: ["engineer"], limit: 50 }), headers: { "content-type": "application/json" } }
		if (what === "insertMany") t.insertMany(rowsOf(from, count))
		if (what === "kv") for (const row of rowsOf(from, count)) ccf.kv.plain.set(ccf.strToBuf(row.employee), ccf.jsonCompatibleToBuf(row))
		if (what === "insert") for (const row of rowsOf(from, count)) t.insert(row)
		return {}
	}`

const (
	twoIndexes = `role: ["role", "salary"], level: ["level", "country"]`
	twoSums    = `sums: { role: { by: ["role", "level"], of: "salary" }, company: { by: ["company"], of: "salary" } }`
	twoOfEach  = `indexes: { ` + twoIndexes + ` }, ` + twoSums
	thirdIndex = `indexes: { ` + twoIndexes + `, pay: ["country", "salary"] }, ` + twoSums
	inCents    = twoOfEach + `, version: 2, upgrade: { 1: (row) => ({ ...row, salary: row.salary * 100 }) }`

	// rowsAtOnce is that of a request.
	rowsAtOnce = 1000
	pagesInRun = 300
	// sampledRows is how many rows of a larger table its job is measured on, in each of its two phases.
	sampledRows = 5000
)

// A benchSize has the rows of a table, and the length of the note that a row has besides its 104 bytes.
type benchSize struct{ rows, note int }

// salaryService runs the application with one release's synod:db at a time.
type salaryService struct {
	service
	benchSize
	written int
	samples int
}

func openSalaries(b *testing.B, size benchSize) *salaryService {
	b.Helper()
	s := &salaryService{benchSize: size}
	s.service = start(b, s.bundle(b, "now", twoOfEach))
	s.setLimits(100<<20, 60_000)
	for s.written < size.rows {
		s.call("insertMany", rowsAtOnce)
	}
	return s
}

func (s *salaryService) bundle(b *testing.B, release, options string) *bundle.Bundle {
	b.Helper()
	built := build(b, project(b, files{"src/app.js": imports + fmt.Sprintf(salaries, options, s.note)}))
	if release == "now" {
		return built
	}
	return withModuleOf(release, built)
}

// declare also loads the modules.
func (s *salaryService) declare(b *testing.B, release, options string) {
	b.Helper()
	s.deploy(b, s.bundle(b, release, options))
	s.Get("/app/synod/jobs").Expect(200)
	s.call("nothing", 0)
}

func (s *salaryService) call(what string, count int) {
	s.Post("/app/f", map[string]any{"what": what, "from": s.written, "count": count}).Expect(200)
	s.written += count
}

// cpuTime is that of the process, with its garbage collector.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) //nolint:errcheck // its arguments are valid
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// cpuOf first collects the garbage of earlier work.
func cpuOf(work func()) time.Duration {
	runtime.GC()
	began := cpuTime()
	work()
	return cpuTime() - began
}

// reportCPU takes a function that returns the time for one row or page.
func reportCPU(b *testing.B, unit string, measure func() time.Duration) {
	b.Helper()
	var total time.Duration
	for b.Loop() {
		total += measure()
	}
	b.ReportMetric(float64(total.Nanoseconds())/1000/float64(b.N), "CPU-µs/"+unit)
	b.ReportMetric(0, "ns/op")
}

// progress reads the job's record. A change is stored.
func (s *salaryService) progress(b *testing.B, change map[string]any) (p map[string]any) {
	b.Helper()
	s.Write(func(tx app.Tx) {
		stored, _ := tx.Get("salaries#state", []byte("progress"))
		testkit.NoError(b, json.Unmarshal(stored, &p))
		if change != nil {
			maps.Copy(p, change)
			tx.Put("salaries#state", []byte("progress"), testkit.Must(json.Marshal(p)))
		}
	})
	return p
}

// sampleJob moves the job to the rows of a company that no other sample has had, for the check and for the rewrite.
func (s *salaryService) sampleJob(b *testing.B) (perRow time.Duration) {
	b.Helper()
	s.samples++
	place := hex.EncodeToString(testkit.Must(app.TupleCodec().Encode(app.Tuple{fmt.Sprint("company", s.samples%5), fmt.Sprint("e", 1+s.samples/5)})))
	s.Write(func(tx app.Tx) { tx.Delete("salaries#state", []byte("progress")) }) // that of the previous sample
	for range 2 {
		s.step("table.salaries").ExpectBody(hasMore)
		for s.progress(b, nil)["phase"] == "prepare" {
			s.step("table.salaries").ExpectBody(hasMore)
		}
		s.progress(b, map[string]any{"place": place, "done": 0})
		done := 0.0
		spent := cpuOf(func() {
			for done < sampledRows {
				s.step("table.salaries").ExpectBody(hasMore)
				done = s.progress(b, nil)["done"].(float64)
			}
		})
		perRow += spent / time.Duration(done)
		s.progress(b, map[string]any{"place": "ff"})
	}
	return perRow
}

func (s *salaryService) measure(b *testing.B, what, release string) time.Duration {
	b.Helper()
	options, isJob := map[string]string{"index": thirdIndex, "migrate": inCents}[what]
	s.declare(b, release, cmp.Or(options, twoOfEach))
	switch {
	case isJob && s.rows > sampledRows:
		return s.sampleJob(b)
	case isJob:
		return cpuOf(func() { s.finish("table.salaries") }) / time.Duration(s.rows)
	case what == "page":
		return cpuOf(func() {
			for range pagesInRun {
				s.call("page", 0)
			}
		}) / pagesInRun
	default:
		s.call(what, 1) // the first write after a deployment stores the table's state
		return cpuOf(func() { s.call(what, rowsAtOnce) }) / rowsAtOnce
	}
}

// benchCases has the jobs last, because they close a table that several cases share.
var benchCases = []string{"kv", "page", "insert", "insertMany", "index", "migrate"}

func unitOf(what string) string {
	if what == "page" {
		return what
	}
	return "row"
}

func benchmarkSize(b *testing.B, size benchSize) {
	b.Helper()
	var s *salaryService
	outer := b
	for _, what := range benchCases {
		for _, release := range []string{"0.6.0", "now"} {
			b.Run(what+"/"+release, func(b *testing.B) {
				reportCPU(b, unitOf(what), func() time.Duration {
					switch {
					case size.rows <= sampledRows:
						return openSalaries(b, size).measure(b, what, release)
					case s == nil:
						s = openSalaries(outer, size)
					}
					return s.measure(b, what, release)
				})
			})
		}
	}
}

// BenchmarkBulk runs the modules of this release and of 0.6.0 on the same engine and store, and then SQLite.
func BenchmarkBulk(b *testing.B) {
	for _, c := range []struct {
		name string
		size benchSize
	}{
		{"1000x100B", benchSize{1000, 0}},
		{"1000x2kB", benchSize{1000, 1900}},
		{"1000000x100B", benchSize{1_000_000, 0}},
		{"1000000x2kB", benchSize{1_000_000, 1900}},
	} {
		b.Run(c.name, func(b *testing.B) {
			benchmarkSize(b, c.size)
			benchmarkSQLite(b, c.size)
		})
	}
}
