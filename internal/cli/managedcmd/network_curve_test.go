package managedcmd

import (
	"testing"

	"synod/internal/managed/model"
)

func TestServerThatIgnoresTheCurveIsReported(t *testing.T) {
	for _, c := range []struct {
		wanted, made string
		ignored      bool
	}{
		{model.CurveP256, "", true},
		{model.CurveP256, model.CurveP256, false},
		{model.CurveP384, "", false},
		{"", "", false},
	} {
		var wanted, made networkResource
		wanted.Properties.Curve, made.Properties.Curve = c.wanted, c.made
		err := checkCurve(wanted, made)
		if (err != nil) != c.ignored {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
