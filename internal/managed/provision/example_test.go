package provision

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/script/scaffold"
)

func TestEachTemplateIsAFirstApp(t *testing.T) {
	want := []string{model.AppSample}
	for _, template := range scaffold.FirstTemplates() {
		want = append(want, template.Name)
	}
	if got := model.FirstApps(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExampleThatWasNotBuiltIsRefused(t *testing.T) {
	_, err := FirstApplication("auction")
	if refusal, ok := errors.AsType[*model.Error](err); !ok || !strings.Contains(refusal.Message, "built without the application auction") {
		t.Errorf("got %v, want a refusal that names the cause", err)
	}
}
