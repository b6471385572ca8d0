package azure

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"testing"

	"synod/internal/managed/model"
)

// codes are the codes of errors that the API responds with.
func codes(t *testing.T) []string {
	t.Helper()
	var all []string
	for _, name := range []string{"errors.go", "../api/error.go", "../model/errors.go"} {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`(?m)^\tCode\w+\s+= "(\w+)"`).FindAllStringSubmatch(string(source), -1) {
			all = append(all, m[1])
		}
	}
	return all
}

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
