package provision

import (
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"

	"synod/internal/managed/model"
	"synod/internal/verify/genesis"
)

// built has the example applications that make examples has built. Without npm it has none.
//
//go:embed all:built
var built embed.FS

// FirstApplication returns one of model.FirstApps.
func FirstApplication(name string) (*genesis.Application, error) {
	if name == model.AppSample {
		return genesis.Sample()
	}
	return readExample(built, name)
}

func readExample(files fs.FS, name string) (*genesis.Application, error) {
	text, err := fs.ReadFile(files, "built/"+name+".json")
	if err != nil {
		return nil, &model.Error{
			Code: model.CodeInvalidContent, Target: model.TargetApplication,
			Message: "This server was built without the application " + name + ". Choose another application, or install Node.js and build the server with make build.",
		}
	}
	var example genesis.Application
	if err := json.Unmarshal(text, &example); err != nil {
		return nil, fmt.Errorf("read the application %s: %w", name, err)
	}
	return &example, nil
}
