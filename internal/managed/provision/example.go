package provision

import (
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"

	"synod/internal/managed/model"
)

// built has the example applications that make examples has built. Without npm it has none.
//
//go:embed all:built
var built embed.FS

// exampleConstitution returns the constitution for a network that starts with an example: the
// managed one, with the example's actions and the action that installs it.
func exampleConstitution(files fs.FS, name string) (string, error) {
	text, err := fs.ReadFile(files, "built/"+name+".json")
	if err != nil {
		return "", &model.Error{
			Code: model.CodeInvalidContent, Target: model.TargetApplication,
			Message: "This server was built without the application " + name + ". Choose another application, or install Node.js and build the server with make build.",
		}
	}
	var example struct {
		Bundle  json.RawMessage `json:"bundle"`
		Actions []string        `json:"actions"`
	}
	if err := json.Unmarshal(text, &example); err != nil {
		return "", fmt.Errorf("read the application %s: %w", name, err)
	}
	return installing(example.Bundle, example.Actions...), nil
}
