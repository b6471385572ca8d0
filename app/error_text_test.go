package app_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
)

func TestOnlyAMeantErrorReachesTheCaller(t *testing.T) {
	private := errors.New("salary of Ann: 91000")
	a := app.New("errors")
	a.Get("/plain", func(*app.Context) error { return private }, app.NoAuth)
	a.Get("/wrapped", func(*app.Context) error {
		return fmt.Errorf("%w: %w", private, synod.Errorf(500, synod.CodeInternalError, "Try later."))
	}, app.NoAuth)
	a.Post("/ordered", func(c *app.Context) error {
		c.Tx().Put("m", []byte("k"), nil)
		c.OnOrdered(func(synod.TxID) error { return private })
		return nil
	}, app.NoAuth)
	anybody := apptest.New(t, a).Anybody()
	for _, r := range []*apptest.Answer{anybody.Get("/plain"), anybody.Get("/wrapped"), anybody.Post("/ordered", "")} {
		r.ExpectError(500, synod.CodeInternalError)
		if strings.Contains(r.Body(), "Ann") {
			t.Errorf("got %s, want no private text", r.Body())
		}
	}
}
