package azure

import (
	"context"
	"errors"
	"testing"

	"synod/internal/managed/model"
)

func TestEachChangeOfReleaseIsCheckedAgainstTheApplication(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.CheckRelease = nil
	s.CheckApplication = func(_ context.Context, n model.Network) error {
		if n.Desired.Release == "old" {
			return errors.New("it is too old")
		}
		return nil
	}
	s.want(t, 400, "PUT", bankPath+ownQuery, createBody(`,"release":"old"`)).says(t, "too old")
	s.want(t, 201, "PUT", bankPath+ownQuery, ownBody(""))
	s.finish(t)
	s.want(t, 400, "PATCH", bankPath+ownQuery, `{"properties":{"release":"old"}}`).says(t, "too old")
	s.want(t, 400, "POST", bankPath+"/upgrade"+ownQuery, `{"release":"old"}`).says(t, "too old")
}
