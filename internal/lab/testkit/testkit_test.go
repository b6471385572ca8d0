package testkit

import (
	"fmt"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// recorder keeps the failure that would have ended a test.
type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatal(args ...any) { r.failure = fmt.Sprint(args...) }

func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestHelpersFailTheTestOnlyWhenTheyShould(t *testing.T) {
	for want, use := range map[string]func(testing.TB){
		"EOF":                    func(t testing.TB) { NoError(t, io.EOF) },
		"a reply: not within 1s": func(t testing.TB) { Eventually(t, time.Second, "a reply", func() bool { return false }) },
		"not within 1s: EOF":     func(t testing.TB) { Retry(t, time.Second, func() error { return io.EOF }) },
		"": func(t testing.TB) {
			began := time.Now()
			Eventually(t, time.Second, "a late reply", func() bool { return time.Since(began) >= time.Second })
			Retry(t, 0, func() error { return nil })
			NoError(t, nil)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &recorder{TB: t}
			use(r)
			if r.failure != want {
				t.Errorf("got the failure %q, want %q", r.failure, want)
			}
		})
	}
}

func TestMustPanicsAtAnError(t *testing.T) {
	defer func() {
		if got := recover(); got != io.EOF {
			t.Errorf("got the panic %v, want EOF", got)
		}
	}()
	Must(0, io.EOF)
}

func TestRepoIsFoundFromAnotherDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	_, err := os.Stat(Repo("internal", "lab/testkit", "repo.go"))
	NoError(t, err)
}
