package db_test

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the peer; like the engine, it is C that was translated to Go

	"synod/internal/lab/testkit"
)

// salariesInSQL has the rows, indexes and sums of salaries.
const salariesInSQL = `
	CREATE TABLE salaries (company, employee, role, level, country, salary, note, PRIMARY KEY (company, employee));
	CREATE INDEX by_role ON salaries (role, salary);
	CREATE INDEX by_level ON salaries (level, country);
	CREATE TABLE sum_role (role, level, sum, count, PRIMARY KEY (role, level));
	CREATE TABLE sum_company (company PRIMARY KEY, sum, count);
	CREATE TRIGGER added AFTER INSERT ON salaries BEGIN
		INSERT INTO sum_role VALUES (new.role, new.level, new.salary, 1) ON CONFLICT DO UPDATE SET sum = sum + new.salary, count = count + 1;
		INSERT INTO sum_company VALUES (new.company, new.salary, 1) ON CONFLICT DO UPDATE SET sum = sum + new.salary, count = count + 1;
	END;
	CREATE TRIGGER paid AFTER UPDATE OF salary ON salaries BEGIN
		UPDATE sum_role SET sum = sum + new.salary - old.salary WHERE role = new.role AND level = new.level;
		UPDATE sum_company SET sum = sum + new.salary - old.salary WHERE company = new.company;
	END`

const pageInSQL = `
	SELECT json_group_array(json_object('company', company, 'employee', employee, 'role', role, 'level', level,
		'country', country, 'salary', salary, 'note', note))
	FROM (SELECT * FROM salaries WHERE role = 'engineer' ORDER BY salary LIMIT 50)`

// sqlSalaries is in memory, as a node's store is. It has no ledger, no request and no script.
type sqlSalaries struct {
	*sql.DB
	note    any
	written int
}

func openSQLSalaries(b *testing.B, size benchSize) *sqlSalaries {
	b.Helper()
	s := &sqlSalaries{DB: testkit.Must(sql.Open("sqlite", ":memory:"))}
	b.Cleanup(func() { testkit.NoError(b, s.Close()) })
	s.SetMaxOpenConns(1) // each connection has a database of its own
	if size.note > 0 {
		s.note = strings.Repeat("x", size.note)
	}
	testkit.Must(s.Exec(salariesInSQL))
	for s.written < size.rows {
		s.insert(b, 1)
	}
	return s
}

// insert adds rowsAtOnce rows in one transaction.
func (s *sqlSalaries) insert(b *testing.B, inStatement int) {
	b.Helper()
	roles := []string{"engineer", "designer", "manager", "analyst", "support"}
	tx := testkit.Must(s.Begin())
	statement := testkit.Must(tx.Prepare("INSERT INTO salaries VALUES " + strings.Repeat(",(?,?,?,?,?,?,?)", inStatement)[1:]))
	for range rowsAtOnce / inStatement {
		var values []any
		for range inStatement {
			i := s.written
			values = append(values, fmt.Sprint("company", i%5), fmt.Sprint("e", i), roles[i%7%5], i%6, "DE", 40000+i*7919%90000, s.note)
			s.written++
		}
		testkit.Must(statement.Exec(values...))
	}
	testkit.NoError(b, tx.Commit())
}

func (s *sqlSalaries) measure(b *testing.B, what string) time.Duration {
	b.Helper()
	switch what {
	case "page":
		query := testkit.Must(s.Prepare(pageInSQL))
		return cpuOf(func() {
			for range pagesInRun {
				var page []byte
				testkit.NoError(b, query.QueryRow().Scan(&page))
			}
		}) / pagesInRun
	case "insert":
		return cpuOf(func() { s.insert(b, 1) }) / rowsAtOnce
	case "insertMany":
		return cpuOf(func() { s.insert(b, 10) }) / rowsAtOnce
	case "index":
		testkit.Must(s.Exec("DROP INDEX IF EXISTS by_pay"))
		return cpuOf(func() { testkit.Must(s.Exec("CREATE INDEX by_pay ON salaries (country, salary)")) }) / time.Duration(s.written)
	default:
		testkit.Must(s.Exec("DROP INDEX IF EXISTS by_pay"))
		rows := min(s.written, sampledRows)
		return cpuOf(func() { testkit.Must(s.Exec("UPDATE salaries SET salary = salary * 100 WHERE rowid <= ?", rows)) }) / time.Duration(rows)
	}
}

func benchmarkSQLite(outer *testing.B, size benchSize) {
	outer.Helper()
	var s *sqlSalaries
	for _, what := range benchCases[1:] {
		outer.Run(what+"/SQLite", func(b *testing.B) {
			reportCPU(b, unitOf(what), func() time.Duration {
				if s == nil || size.rows <= sampledRows {
					s = openSQLSalaries(outer, size)
				}
				return s.measure(b, what)
			})
		})
	}
}
