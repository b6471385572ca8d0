package azure

import (
	"errors"
	"fmt"
	"testing"

	"synod/internal/managed/model"
)

// An error of the model has Azure's status and names on the wire; one that an older release
// has stored with them stays as it is.
func TestModelErrorsGetAzureStatusAndTarget(t *testing.T) {
	for _, test := range []struct {
		err    error
		status int
		target string
	}{
		{fmt.Errorf("wrapped: %w", &model.Error{Code: model.CodeInvalidContent, Target: model.TargetMembers + "[2].tags"}), 400, "properties.memberIdentityCertificates[2].tags"},
		{&model.Error{Code: model.CodePreconditionFailed, Target: model.TargetMatch}, 412, "If-Match"},
		{&model.Error{Code: "ConstitutionInvalid", Target: "properties.constitution"}, 409, "properties.constitution"},
		{&model.Error{Code: "OperationFailed"}, 409, ""},
		{errorf(507, CodeInsufficientStorage, "x", ""), 507, "x"},
	} {
		if e := ErrorOf(test.err); e == nil || e.Status != test.status || e.Target != test.target {
			t.Errorf("%v: got %+v, want the status and target of the table", test.err, e)
		}
	}
	if e := ErrorOf((*model.Error)(nil)); e != nil {
		t.Errorf("got %+v, want nil", e)
	}
	if e := ErrorOf(errors.New("private")); e != nil {
		t.Errorf("got %+v, want nil", e)
	}
}
